using System.Collections.Concurrent;
using Dcp.Workload.Sampling;

namespace Dcp.Tests.Sampling;

public sealed class SamplerTests
{
    [Fact]
    public async Task A_source_that_fails_leaves_a_gap_and_the_others_are_read()
    {
        var start = DateTimeOffset.UtcNow.AddSeconds(-2);
        FakeSource brokenSource = new("broken", fails: true);
        FakeSource goodSource = new("good", fails: false);
        var sampler = Sampler.Start([brokenSource, goodSource], TimeProvider.System);

        var samples = await sampler.StopAsync(start);

        Assert.NotEmpty(samples);
        Assert.All(samples, sample => Assert.Equal(["good"], sample.Values.Keys));
        Assert.All(samples, sample => Assert.InRange(sample.Second, 2, 600));
        Assert.True(brokenSource.IsDisposed && goodSource.IsDisposed);
    }

    [Fact]
    public async Task Only_the_first_error_of_each_source_is_reported()
    {
        ConcurrentQueue<string> shown = [];
        FakeSource[] sources = [new("broken", fails: true), new("good", fails: false)];
        var sampler = Sampler.Start(sources, TimeProvider.System, onFirstError: shown.Enqueue);

        await sampler.StopAsync(DateTimeOffset.UtcNow);

        Assert.Equal(["Some samples are missing: broken."], shown);
        Assert.Equal(shown, sampler.Errors);
    }

    [Fact]
    public async Task Samples_from_before_the_run_are_skipped()
    {
        var sampler = Sampler.Start([new FakeSource("good", fails: false)], TimeProvider.System);

        Assert.Empty(await sampler.StopAsync(DateTimeOffset.UtcNow.AddHours(1)));
    }

    [Fact]
    public void Readings_of_different_metrics_within_a_second_are_merged()
    {
        var start = DateTimeOffset.UnixEpoch;
        Sampler.Reading[] readings =
        [
            ReadingAt(0.1, ("a", 1)),
            ReadingAt(0.8, ("b", 2)),
            ReadingAt(1.2, ("a", 3)),
            ReadingAt(1.9, ("a", 4)),
            ReadingAt(2.5, ("b", 5)),
        ];

        var samples = Sampler.Merge(readings, start);

        Assert.Equal([0.1, 1.2, 1.9, 2.5], samples.Select(sample => sample.Second));
        Assert.Equal(new Dictionary<string, double> { ["a"] = 1, ["b"] = 2 }, samples[0].Values);

        Sampler.Reading ReadingAt(double second, (string Key, double Value) value) =>
            new(start.AddSeconds(second), new Dictionary<string, double> { [value.Key] = value.Value });
    }

    [Fact]
    public void A_rate_needs_two_readings_and_starts_again_when_the_counter_does()
    {
        ManualTime time = new();
        CounterRate rate = new(time);

        Assert.Null(rate.Update(100));
        time.Advance(2);
        Assert.Equal(25, rate.Update(150));
        time.Advance(1);
        Assert.Null(rate.Update(7));
        time.Advance(1);
        Assert.Equal(1, rate.Update(8));
    }

    [Fact]
    public async Task The_final_reading_is_made_once_and_a_failure_does_not_affect_other_sources()
    {
        FakeSource brokenSource = new("broken", fails: true);
        FakeSource goodSource = new("good", fails: false);
        var sampler = Sampler.Start([brokenSource, goodSource], TimeProvider.System);

        await sampler.StopAsync(DateTimeOffset.UtcNow);

        Assert.Equal(1, goodSource.FinishCount);
        Assert.True(goodSource.IsDisposed);
    }

    private sealed class FakeSource(string name, bool fails) : ISampleSource
    {
        public bool IsDisposed { get; private set; }

        public int FinishCount { get; private set; }

        public Task FinishAsync(CancellationToken cancellation)
        {
            if (fails)
                throw new InvalidOperationException("broken");
            FinishCount++;
            return Task.CompletedTask;
        }

        public Task ReadAsync(IDictionary<string, double> values, CancellationToken cancellation)
        {
            if (fails)
                throw new InvalidOperationException("broken");
            values[name] = 1;
            return Task.CompletedTask;
        }

        public ValueTask DisposeAsync()
        {
            IsDisposed = true;
            return ValueTask.CompletedTask;
        }
    }
}
