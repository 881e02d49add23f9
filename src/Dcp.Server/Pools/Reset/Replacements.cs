using Dcp.Server.Sql;

namespace Dcp.Server.Pools;

/// <summary>Counts the healthy servers that a pool has closed because of their session state. Any thread.</summary>
internal sealed class Replacements
{
    private int _count;

    internal string? LastReason { get; private set; }

    internal StateCause? LastCause { get; private set; }

    internal void Add(string reason, StateCause? cause = null)
    {
        (LastReason, LastCause) = (reason, cause);
        Interlocked.Increment(ref _count);
    }

    /// <summary>The number since the last call.</summary>
    internal int TakeCount() => Interlocked.Exchange(ref _count, 0);
}
