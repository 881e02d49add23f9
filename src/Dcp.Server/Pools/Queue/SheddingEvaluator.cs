using System.Numerics;

namespace Dcp.Server.Pools;

/// <summary>
/// Decides whether FIFO order completes more transactions than load shedding. Times are in ticks of the clock.
/// Under the pool's lock.
/// </summary>
/// <remarks>
/// In the order of arrival, the queue grows until each transaction has only a little time left on its server. If all
/// are alike, none finishes. But if a few slow ones cause the overload, only those fail, whereas shedding fails fast
/// and slow ones alike. Shedding shows the full durations, from which that outcome can be predicted. Once FIFO order is
/// chosen, it has to keep completing more transactions than shedding did.
/// </remarks>
internal sealed class SheddingEvaluator(int waitingAtStart, long since)
{
    /// <summary>The factor by which the prediction has to exceed shedding, because it is only a rough one.</summary>
    private const double MinFifoAdvantage = 1.125;

    /// <summary>Number of periods for which no prediction is made after a wrong one.</summary>
    private const int PredictionPausePeriods = 16;

    /// <summary>The period's transactions and their total duration, by the binary logarithm of the duration.</summary>
    private readonly (int Count, long Time)[] _servedByDuration = new (int, long)[64];

    private long _periodStart = since;
    private long _nextPredictionAt = long.MinValue;
    private int _successCount;

    /// <summary>The requests that clients have given up in the queue, less those that waited at the start.</summary>
    private int _unservedCount = -waitingAtStart;

    /// <summary>The successes per tick in the last period of shedding.</summary>
    private double _sheddingRate;

    internal bool PrefersFifo { get; private set; }

    internal void AddServed(long duration, bool isSuccess)
    {
        ref var bucket = ref _servedByDuration[BitOperations.Log2((ulong)duration)];
        bucket = (bucket.Count + 1, bucket.Time + duration);
        _successCount += isSuccess ? 1 : 0;
    }

    internal void AddUnserved() => _unservedCount++;

    /// <summary>Decides again if the period has lasted this long.</summary>
    internal void Update(long period, int waitingCount, long now)
    {
        if (now - _periodStart < period)
            return;
        var rate = (double)_successCount / (now - _periodStart);
        if (!PrefersFifo)
        {
            _sheddingRate = rate;
            PrefersFifo =
                now >= _nextPredictionAt
                && PredictFifoSuccesses(_unservedCount + waitingCount) > _successCount * MinFifoAdvantage;
        }
        else if (rate <= _sheddingRate)
        {
            (PrefersFifo, _nextPredictionAt) = (false, now + (PredictionPausePeriods * period));
        }

        Array.Clear(_servedByDuration);
        (_periodStart, _successCount, _unservedCount) = (now, 0, -waitingCount);
    }

    /// <summary>
    /// The number of successes if every request had been served, and cut off after the time that the servers can afford
    /// for each.
    /// </summary>
    private double PredictFifoSuccesses(int unservedCount)
    {
        var (count, totalTime) = (
            _servedByDuration.Sum(bucket => bucket.Count),
            _servedByDuration.Sum(bucket => bucket.Time)
        );
        if (count == 0 || unservedCount <= 0)
            return 0;
        var demandRatio = (double)(count + unservedCount) / count;
        var (finishedCount, spentTime) = (0, 0L);
        foreach (var bucket in _servedByDuration.Where(bucket => bucket.Count > 0))
        {
            var cutOff = (double)bucket.Time / bucket.Count;
            if ((spentTime + (cutOff * (count - finishedCount))) * demandRatio > totalTime)
                break;
            (finishedCount, spentTime) = (finishedCount + bucket.Count, spentTime + bucket.Time);
        }

        return finishedCount * demandRatio;
    }
}
