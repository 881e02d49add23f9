using System.Collections.Concurrent;
using System.Runtime.CompilerServices;

namespace Dcp.Server.Telemetry;

/// <summary>
/// Counts closed connections by <see cref="CloseReason.Label"/>. A label may come from a database's message, so at most
/// a hundred different ones are kept, which limits the memory. Any thread.
/// </summary>
internal sealed class CloseCounts
{
    /// <summary>The entry for all reasons above the limit.</summary>
    internal const string OtherReason = "other";

    private const int MaxReasons = 100;

    private readonly ConcurrentDictionary<(CloseSide Side, string Reason), StrongBox<long>> _counts = new();

    /// <summary>By side and reason.</summary>
    internal IEnumerable<(CloseSide Side, string Reason, long Count)> All =>
        _counts
            .Select(entry => (entry.Key.Side, entry.Key.Reason, Volatile.Read(ref entry.Value.Value)))
            .OrderBy(entry => entry.Side)
            .ThenBy(entry => entry.Reason, StringComparer.Ordinal);

    internal void Increment(CloseSide side, string label) => Interlocked.Increment(ref GetCounter(side, label).Value);

    private StrongBox<long> GetCounter(CloseSide side, string reason)
    {
        if (_counts.TryGetValue((side, reason), out var existing))
            return existing;
        return _counts.GetOrAdd((side, _counts.Count < MaxReasons ? reason : OtherReason), _ => new StrongBox<long>());
    }
}
