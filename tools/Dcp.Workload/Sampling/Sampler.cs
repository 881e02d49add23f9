using System.Collections.Concurrent;
using Dcp.Workload.Results;

namespace Dcp.Workload.Sampling;

/// <summary>
/// Polls its sources from <see cref="Start"/> to <see cref="StopAsync"/>. Each source is polled
/// independently, so a slow database does not delay the others. A source that fails leaves a gap and is retried a
/// second later. A slow source yields fewer samples and does not catch up.
/// </summary>
internal sealed class Sampler : IAsyncDisposable
{
    private static readonly TimeSpan FinishTimeout = TimeSpan.FromSeconds(20);

    private readonly IReadOnlyList<ISampleSource> _sources;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<Reading> _readings = new();
    private readonly ConcurrentDictionary<ISampleSource, string> _firstErrors = new();
    private readonly Action<string>? _onFirstError;
    private readonly Task _pollLoops;

    private Sampler(
        IReadOnlyList<ISampleSource> sources,
        TimeProvider time,
        TimeSpan startDelay,
        Action<string>? onFirstError
    )
    {
        _onFirstError = onFirstError;
        _sources = sources;
        _time = time;
        _pollLoops = Task.WhenAll(sources.Select(source => RunAsync(source, startDelay)));
    }

    /// <summary>The first error of each source that has failed.</summary>
    public IReadOnlyList<string> Errors => [.. _firstErrors.Values.Order(StringComparer.Ordinal)];

    /// <summary>Starts sampling; the sampler disposes the sources at its end.</summary>
    /// <param name="onFirstError">Receives each of <see cref="Errors"/> when it happens.</param>
    public static Sampler Start(
        IReadOnlyList<ISampleSource> sources,
        TimeProvider time,
        TimeSpan startDelay = default,
        Action<string>? onFirstError = null
    ) => new(sources, time, startDelay, onFirstError);

    /// <summary>
    /// Ends sampling and returns the samples from <paramref name="start"/> on, with their times in seconds since then.
    /// </summary>
    public async Task<IReadOnlyList<MetricSample>> StopAsync(DateTimeOffset start)
    {
        await _stop.CancelAsync();
        await _pollLoops;
        foreach (var source in _sources)
            await FinishAsync(source);
        await DisposeAsync();
        return Merge(
            [
                .. _readings
                    .Where(reading => reading.Time >= start && reading.Values.Count > 0)
                    .OrderBy(reading => reading.Time),
            ],
            start
        );
    }

    /// <summary>The samples before <paramref name="start"/>, with negative times in seconds relative to it.</summary>
    public IReadOnlyList<MetricSample> GetSamplesBefore(DateTimeOffset start) =>
        Merge([.. _readings.Where(reading => reading.Time < start).OrderBy(reading => reading.Time)], start);

    /// <summary>Merges readings from the same second into one sample.</summary>
    internal static IReadOnlyList<MetricSample> Merge(IReadOnlyList<Reading> readings, DateTimeOffset start)
    {
        List<MetricSample> samples = [];
        Dictionary<string, double> values = [];
        foreach (var reading in readings)
        {
            var second = Math.Round((reading.Time - start).TotalSeconds, 3);
            if (
                samples.Count == 0
                || Math.Floor(samples[^1].Second) < Math.Floor(second)
                || reading.Values.Keys.Any(values.ContainsKey)
            )
                samples.Add(new MetricSample(second, values = new Dictionary<string, double>(StringComparer.Ordinal)));
            foreach (var (key, value) in reading.Values)
                values[key] = value;
        }

        return samples;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _pollLoops;
        foreach (var source in _sources)
            await source.DisposeAsync();
    }

    private async Task RunAsync(ISampleSource source, TimeSpan startDelay)
    {
        using PeriodicTimer timer = new(source.Interval, _time);
        try
        {
            await Task.Delay(startDelay, _time, _stop.Token);
            do
            {
                Dictionary<string, double> values = new(StringComparer.Ordinal);
                await ReadAsync(source, values);
                _readings.Enqueue(new Reading(_time.GetUtcNow(), values));
                if (timer.Period != source.Interval)
                    timer.Period = source.Interval;
            } while (await timer.WaitForNextTickAsync(_stop.Token));
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // Sampling was stopped.
        }
    }

    private async Task FinishAsync(ISampleSource source)
    {
        using CancellationTokenSource timeout = new(FinishTimeout, _time);
        try
        {
            await source.FinishAsync(timeout.Token);
        }
        catch (Exception e)
        {
            RecordError(source, e);
        }
    }

    private async Task ReadAsync(ISampleSource source, Dictionary<string, double> values)
    {
        try
        {
            await source.ReadAsync(values, _stop.Token);
        }
        catch (Exception e) when (e is not OperationCanceledException || !_stop.IsCancellationRequested)
        {
            // A failing source leaves a gap but must not fail the run. The end of sampling may break its connection.
            if (!_stop.IsCancellationRequested)
                RecordError(source, e);
        }
    }

    private void RecordError(ISampleSource source, Exception exception)
    {
        var text = source.DescribeError(exception);
        if (_firstErrors.TryAdd(source, text))
            _onFirstError?.Invoke(text);
    }

    /// <summary>Values of one source at one moment.</summary>
    internal readonly record struct Reading(DateTimeOffset Time, IReadOnlyDictionary<string, double> Values);
}
