using CsCheck;
using Dcp.Server.Telemetry;

namespace Dcp.Tests.Telemetry;

public sealed class LatencyBucketsTests
{
    private static readonly LatencyBuckets s_buckets = LatencyBuckets.For(TimeProvider.System);

    [Theory]
    [InlineData(-1, 0)]
    [InlineData(0, 0)]
    [InlineData(1, 0)]
    [InlineData(long.MaxValue, LatencyBuckets.BoundCount)]
    public void Boundary_values_fall_into_the_right_bucket(long ticks, int bucket) =>
        Assert.Equal(bucket, s_buckets.IndexOf(ticks));

    [Fact]
    public void A_value_lies_between_the_bounds_of_its_bucket() =>
        Gen.Long[1, 5_000L * TimeProvider.System.TimestampFrequency]
            .Seeded()
            .Sample(ticks =>
            {
                var bucket = s_buckets.IndexOf(ticks);
                var seconds = (double)ticks / TimeProvider.System.TimestampFrequency;
                Assert.True(
                    bucket == LatencyBuckets.BoundCount || seconds <= LatencyBuckets.BoundSeconds(bucket) * 1.000001
                );
                Assert.True(bucket == 0 || seconds > LatencyBuckets.BoundSeconds(bucket - 1) * 0.999999);
            });

    [Fact]
    public void Every_eighth_bound_is_a_power_of_two()
    {
        Assert.Equal(1, LatencyBuckets.BoundSeconds(-LatencyBuckets.MinExponent * LatencyBuckets.BucketsPerDoubling));
        Assert.Equal(
            0.0009765625,
            LatencyBuckets.BoundSeconds((-LatencyBuckets.MinExponent - 10) * LatencyBuckets.BucketsPerDoubling)
        );
    }

    [Fact]
    public void Quantiles_are_the_bounds_of_their_buckets()
    {
        Latencies latencies = new(s_buckets);
        var ticksPerSecond = TimeProvider.System.TimestampFrequency;
        latencies.Record(LatencyKind.Wait, 0, 90);
        latencies.Record(LatencyKind.Wait, ticksPerSecond, 9);
        latencies.Record(LatencyKind.Wait, 4 * ticksPerSecond);
        LatencyStats stats = new();
        latencies.AddTo(LatencyKind.Wait, stats);
        latencies.AddTo(LatencyKind.Login, stats);

        Assert.Equal((100, 13.0), (stats.Count, stats.SumSeconds));
        Assert.Equal(LatencyBuckets.BoundSeconds(0), stats.Quantile(0.9));
        Assert.Equal(1, stats.Quantile(0.99));
        Assert.Equal(4, stats.Quantile(1));
        Assert.Equal(99, stats.CountUpTo(-LatencyBuckets.MinExponent * LatencyBuckets.BucketsPerDoubling));
    }

    [Fact]
    public void Recording_allocates_nothing_after_the_first_value()
    {
        OptimizedBuild.Require();
        Latencies latencies = new(s_buckets);
        latencies.Record(LatencyKind.Total, 1);
        var allocatedBefore = GC.GetAllocatedBytesForCurrentThread();
        for (var i = 0; i < 10_000; i++)
            latencies.Record(LatencyKind.Total, i * 1000L);

        Assert.Equal(allocatedBefore, GC.GetAllocatedBytesForCurrentThread());
    }
}
