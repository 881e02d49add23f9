using System.Runtime;
using Dcp.Net.Tls;
using Dcp.Server.Session;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Hosting;

/// <summary>
/// Watches the heap and the event loops of a process that runs nothing but one pooler. On the first reactor.
/// </summary>
internal sealed class RuntimeMonitor(SessionHost host)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(333);

    /// <summary>The time between two collections while memory is short.</summary>
    private static readonly TimeSpan s_collectionInterval = TimeSpan.FromSeconds(5);

    /// <summary>The least time between two compactions, which may not be able to close every gap.</summary>
    private static readonly TimeSpan s_compactionInterval = TimeSpan.FromMinutes(1);

    private readonly MemoryTrimmer _trimmer = new();
    private long _collectionIndex;
    private long _collectedAt;
    private long _gapsCheckedAt;
    private long _unchargedHeapBytes;
    private long _lastChargedBytes;

    /// <summary>Any thread.</summary>
    internal void Start()
    {
        // Full collections then run in the background, unless memory runs out or the heap is mostly gaps.
        GCSettings.LatencyMode = GCLatencyMode.SustainedLowLatency;

        // A session ends after a failed allocation. If even that fails, its client would wait forever.
        TaskScheduler.UnobservedTaskException += (_, failure) =>
        {
            if (failure.Exception.InnerException is OutOfMemoryException exception)
                Environment.FailFast("dcp is out of memory", exception);
        };
        foreach (var (reactor, delay) in host.Reactors.Zip(host.LoopDelays))
        {
            reactor.Post(delay.Start);
            reactor.Post(new LoopLoad(reactor, host.Reactors.Count, host.Log).Start);
        }

        host.Reactors[0].Post(OnTimer);
    }

    private void OnTimer()
    {
        var reactor = host.Reactors[0];
        Measure();

        // Only a full collection tells garbage from memory that is in use.
        var mayBeShort =
            Math.Max(GC.GetTotalMemory(forceFullCollection: false), host.Memory.UsedBytes)
            > host.Memory.GetLimit(MemoryUse.LargeRequest);
        if (
            _trimmer.IsBurstOver(GC.GetTotalAllocatedBytes())
            || (mayBeShort && reactor.Elapsed(_collectedAt, reactor.Now) >= s_collectionInterval)
        )
        {
            _collectedAt = reactor.Now;
            Collect();
        }

        if (reactor.Elapsed(_gapsCheckedAt, reactor.Now) >= s_compactionInterval)
        {
            _gapsCheckedAt = reactor.Now;
            CompactIfWorthwhile();
        }

        reactor.Schedule(s_interval, OnTimer);
    }

    private void CompactIfWorthwhile()
    {
        // No compaction closes the gaps between large or pinned objects.
        var heap = GC.GetGCMemoryInfo();
        var gapBytes = heap.GenerationInfo[GC.MaxGeneration].FragmentationAfterBytes;
        if (!MemoryTrimmer.IsWorthCompacting(heap.HeapSizeBytes - heap.FragmentedBytes, gapBytes))
            return;

        GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: true, compacting: true);
        var pause = GC.GetGCMemoryInfo(GCKind.FullBlocking).PauseDurations[0];
        host.Log.Note($"closed {gapBytes >> 20} MB of gaps in the heap, in {pause.TotalMilliseconds:F0} ms");
    }

    private void Collect()
    {
        foreach (var reactor in host.Reactors)
            reactor.Post(reactor.BlockPool.Trim);
        host.Reactors[0].Post(static () => GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false));
    }

    /// <summary>Adds the memory that has survived the last full collection, but is not charged.</summary>
    private void Measure()
    {
        var (background, blocking) = (GC.GetGCMemoryInfo(GCKind.Background), GC.GetGCMemoryInfo(GCKind.FullBlocking));
        var (last, chargedBytes) = (
            background.Index > blocking.Index ? background : blocking,
            host.Memory.ChargedBytes
        );
        if (last.Index != _collectionIndex)
            _unchargedHeapBytes = Math.Max(0, last.PromotedBytes - Math.Max(chargedBytes, _lastChargedBytes));
        (_collectionIndex, _lastChargedBytes) = (last.Index, chargedBytes);
        host.Memory.OtherBytes = _unchargedHeapBytes + TlsMemory.NativeBytes;
    }
}
