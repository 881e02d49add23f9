namespace Dcp.Server.Pools;

/// <summary>
/// A pool's request for one more server of a kind. It is inactive, waits in the queue of the first limit that refuses
/// it, or is granted: it then holds a slot under each limit until its pool opens the server. Times are timestamps of
/// the clock. Guarded by the lock of <see cref="SlotScheduler"/>.
/// </summary>
internal sealed class SlotClaim(SlotHolder holder, ServerKind kind) : IntrusiveNode<SlotClaim>
{
    internal const int LevelCount = (int)LimitLevel.Host + 1;

    internal SlotHolder Holder => holder;

    internal ServerKind Kind => kind;

    /// <summary>The limit in whose queue the claim waits, or null. Any thread may read it.</summary>
    internal ServerLimit? Limit { get; set; }

    /// <summary>The pool had no server of this kind when the claim was queued.</summary>
    internal bool IsFirst { get; set; }

    /// <summary>The order in a queue. It stays when the claim moves to another limit.</summary>
    internal (long Time, long Sequence) Position { get; set; }

    internal long QueuedAt { get; set; }

    /// <summary>The time since which the pool has had waiting clients without a break, despite any grants.</summary>
    internal long RefusedSince { get; set; }

    internal long RenewedAt { get; set; } = SlotScheduler.Never;

    /// <summary>The number of levels, from the first, at which the claim holds a slot.</summary>
    internal int HeldCount { get; set; }

    internal bool IsGranted => HeldCount == LevelCount;

    /// <summary>The pool has not asked since the claim was granted.</summary>
    internal bool IsUnanswered { get; set; }

    /// <summary>A server is being closed for this claim.</summary>
    internal bool IsPromised { get; set; }

    /// <summary>The time at which the claim began to hold some of its slots.</summary>
    internal long PartialSince { get; set; } = SlotScheduler.Never;

    /// <summary>The scheduler's version and the limit's maximum at the last refusal.</summary>
    internal (int Version, int Max) LastRefusal { get; set; }

    /// <summary>A slot would be used at once. A claim keeps its position for a while without that.</summary>
    internal bool IsOpen => !IsPromised && holder.NeedsServer(kind);

    /// <summary>The number of servers that the claim's clients can expect.</summary>
    internal int UnpinnedCount => kind == ServerKind.Shared ? holder.UnpinnedCount : 0;
}
