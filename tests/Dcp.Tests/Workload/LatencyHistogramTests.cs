using CsCheck;
using Dcp.Workload.Statistics;
using HdrHistogram;
using HdrHistogram.Utilities;

namespace Dcp.Tests.Workload;

public sealed class LatencyHistogramTests
{
    private static readonly Gen<List<double>> Latencies = Gen.Double[0, 10_000].List[1, 200];
    private static readonly double[] Percentiles = [50, 90, 95, 99, 100];

    [Fact]
    public void Merged_histograms_are_the_histogram_of_all_values() =>
        Gen.Select(Latencies, Latencies)
            .Seeded()
            .Sample(
                (firstValues, secondValues) =>
                {
                    var merged = CreateHistogram(firstValues);
                    merged.Add(CreateHistogram(secondValues));
                    var union = CreateHistogram([.. firstValues, .. secondValues]);

                    Assert.Equal(union.Count, merged.Count);
                    Assert.Equal(union.MeanMs, merged.MeanMs, 9);
                    foreach (var percentile in Percentiles)
                        Assert.Equal(union.PercentileMs(percentile), merged.PercentileMs(percentile));
                },
                iter: 50
            );

    [Fact]
    public void Histograms_survive_encoding_and_decoding() =>
        Latencies
            .Seeded()
            .Sample(
                values =>
                {
                    var original = CreateHistogram(values);
                    var decoded = LatencyHistogram.FromBase64(original.ToBase64());

                    Assert.Equal(original.Count, decoded.Count);
                    foreach (var percentile in Percentiles)
                        Assert.Equal(original.PercentileMs(percentile), decoded.PercentileMs(percentile));
                },
                iter: 50
            );

    [Fact]
    public void The_HdrHistogram_package_can_decode_the_encoding() =>
        Latencies
            .Seeded()
            .Sample(
                values =>
                {
                    var original = CreateHistogram(values);
                    var buffer = ByteBuffer.Allocate(Convert.FromBase64String(original.ToBase64()));
                    var decoded = HistogramEncoding.DecodeFromCompressedByteBuffer(buffer, 0);

                    Assert.Equal(original.Count, decoded.TotalCount);
                    foreach (var percentile in Percentiles)
                        Assert.Equal(
                            original.PercentileMs(percentile),
                            decoded.GetValueAtPercentile(percentile) / 1000.0
                        );
                },
                iter: 50
            );

    [Fact]
    public void Every_truncated_encoding_is_rejected()
    {
        var bytes = Convert.FromBase64String(CreateHistogram([1, 20, 300, 4000]).ToBase64());

        for (var length = 0; length < bytes.Length; length++)
            Assert.Throws<InvalidDataException>(() =>
                LatencyHistogram.FromBase64(Convert.ToBase64String(bytes, 0, length))
            );
    }

    [Fact]
    public void Percentiles_are_within_a_thousandth_of_the_exact_ones()
    {
        double[] sorted = [.. Enumerable.Range(1, 1000).Select(i => i * 1.7)];
        var histogram = CreateHistogram(sorted);

        Assert.InRange(histogram.PercentileMs(50), sorted[499], sorted[499] * 1.001);
        Assert.InRange(histogram.PercentileMs(99), sorted[989], sorted[989] * 1.001);
        Assert.InRange(histogram.MeanMs, 850.85 * 0.999, 850.85 * 1.001);
    }

    [Fact]
    public void An_empty_histogram_round_trips_and_reports_zeros()
    {
        var empty = LatencyHistogram.FromBase64(new LatencyHistogram().ToBase64());

        Assert.Equal((0, 0.0, 0.0, 0.0), (empty.Count, empty.MeanMs, empty.PercentileMs(99), empty.MaxMs));
    }

    [Fact]
    public void Latencies_above_an_hour_count_as_an_hour()
    {
        LatencyHistogram histogram = new();
        histogram.Record(TimeSpan.FromDays(1));

        Assert.InRange(histogram.MaxMs, 3_600_000, 3_600_000 * 1.001);
    }

    [Theory]
    [InlineData("")]
    [InlineData("AAAA")]
    [InlineData("no base64!")]
    public void Invalid_histograms_are_rejected(string text) =>
        Assert.Throws<InvalidDataException>(() => LatencyHistogram.FromBase64(text));

    private static LatencyHistogram CreateHistogram(IEnumerable<double> milliseconds)
    {
        LatencyHistogram histogram = new();
        foreach (var value in milliseconds)
            histogram.Record(TimeSpan.FromMilliseconds(value));
        return histogram;
    }
}
