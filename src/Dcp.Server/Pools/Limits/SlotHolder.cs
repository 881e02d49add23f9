using System.Runtime.CompilerServices;

namespace Dcp.Server.Pools;

/// <summary>
/// A pool as <see cref="SlotScheduler"/> sees it: its limits, its slots and its recent demand. Times are timestamps of
/// the clock. Guarded by the scheduler's lock.
/// </summary>
internal abstract class SlotHolder(ServerLimit databaseLimit, ServerLimit userLimit)
{
    private const int KindCount = (int)ServerKind.Inherited + 1;

    private readonly int[] _countsByKind = new int[KindCount];
    private readonly SlotClaim?[] _claimsByKind = new SlotClaim?[KindCount];

    /// <summary>The host limit whose usage includes this pool's. A reload may have assigned another since.</summary>
    private ServerLimit? _countedHostLimit;

    private long _serverClosedAt = SlotScheduler.Never;
    private int _quickReopenCount;

    /// <summary>A database's standbys have the same one.</summary>
    internal ServerLimit DatabaseLimit { get; } = databaseLimit;

    internal ServerLimit UserLimit { get; } = userLimit;

    internal abstract ServerLimit? HostLimit { get; }

    /// <summary>Other pools come first (quality_of_service=background).</summary>
    internal abstract bool IsBackground { get; }

    internal abstract bool IsSessionPooling { get; }

    internal abstract bool HasClients { get; }

    /// <summary>A connected client would keep its connection to the database too, whatever its neighbours do.</summary>
    internal bool IsSparedByStalls => HasClients && !IsBackground;

    /// <summary>The pool belongs to auth_user, and has no client.</summary>
    internal abstract bool IsOnlyForAuthQuery { get; }

    /// <summary>The host has a free slot that is not guaranteed to another database.</summary>
    internal abstract bool HasHostRoom { get; }

    /// <inheritdoc cref="PoolScheduler.LastResponseAt"/>
    internal abstract long LastResponseAt { get; }

    internal SlotUsage Usage { get; private set; }

    /// <summary>The shared servers that pinned clients and sessions kept at the last heartbeat.</summary>
    internal int RetainedCount { get; set; }

    /// <summary>The clients that waited in a <see cref="PoolStall"/> at the last heartbeat. Any thread.</summary>
    internal int StalledCount { get; private protected set; }

    /// <summary>A client keeps its server outside a transaction, so a further server might never return.</summary>
    internal bool IsStalledByIdleSessions { get; private protected set; }

    /// <summary>An entry for each server that is being closed: the claim that gets its slot, if any.</summary>
    internal Queue<SlotClaim?> Promises { get; } = new();

    /// <summary>The number of shared servers that are not being closed.</summary>
    internal int SharedCount => _countsByKind[(int)ServerKind.Shared] - Promises.Count;

    internal int UnpinnedCount => Math.Max(0, SharedCount - RetainedCount);

    /// <summary>The time at which the pool gave up its only server after a whole turn.</summary>
    internal long TurnEndedAt { get; set; } = SlotScheduler.Never;

    /// <summary>
    /// The pool has repeatedly needed a server soon after its last one was closed. It keeps the next one for a whole
    /// turn, even between two requests.
    /// </summary>
    internal bool IsBusy => _quickReopenCount >= 2;

    /// <summary>A pool waits under one of this pool's limits, or did a moment ago. Any thread.</summary>
    public bool IsContended
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => DatabaseLimit.HasClaims || UserLimit.HasClaims || HostLimit is { HasClaims: true };
    }

    /// <summary>One of the pool's limits has more servers than it allows. Any thread.</summary>
    internal bool IsAnyLimitExceeded
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => DatabaseLimit.IsExceeded || UserLimit.IsExceeded || HostLimit is { IsExceeded: true };
    }

    /// <summary><see cref="Recount"/> would change nothing after these are set. Any thread.</summary>
    internal bool IsCounted(int retainedCount) => retainedCount == RetainedCount && HostLimit == _countedHostLimit;

    /// <summary>Clients wait, and no server is on its way for them. The answer may be a moment old.</summary>
    internal abstract bool NeedsServer(ServerKind kind);

    /// <summary>The other pool could use the host slot of one of this pool's servers, despite guarantees.</summary>
    internal abstract bool CanPassHostSlot(SlotHolder other);

    internal SlotClaim GetClaim(ServerKind kind) => _claimsByKind[(int)kind] ??= new SlotClaim(this, kind);

    internal SlotClaim? FindClaim(ServerKind kind) => _claimsByKind[(int)kind];

    /// <summary>A pool needs a listening server only if it has none for that purpose.</summary>
    internal bool HasServer(ServerKind kind) =>
        kind == ServerKind.Shared ? SharedCount > 0 : kind != ServerKind.Listening && _countsByKind[(int)kind] > 0;

    internal ServerLimit? GetLimit(LimitLevel level) =>
        level switch
        {
            LimitLevel.Database => DatabaseLimit,
            LimitLevel.User => UserLimit,
            _ => HostLimit,
        };

    internal bool HasRoom(LimitLevel level) =>
        GetLimit(level) is not { } limit || (level == LimitLevel.Host ? HasHostRoom : !limit.IsReached);

    /// <summary>Takes a slot, even above the limit.</summary>
    internal void Acquire(LimitLevel level)
    {
        if (level == LimitLevel.Host)
            AcquireHostSlot();
        else
            GetLimit(level)!.ForceAcquire();
    }

    internal void Release(LimitLevel level)
    {
        if (level == LimitLevel.Host)
            ReleaseHostSlot();
        else
            GetLimit(level)!.Release();
    }

    internal void CountServers(ServerKind kind, int change) => _countsByKind[(int)kind] += change;

    /// <summary>Updates <see cref="Usage"/>, and the sums of the pool's limits.</summary>
    internal void Recount()
    {
        var exclusiveCount = _countsByKind[(int)ServerKind.Dedicated] + _countsByKind[(int)ServerKind.Inherited];
        var yieldableCount = IsSessionPooling ? SharedCount : UnpinnedCount;
        var (previous, hostLimit) = (Usage, HostLimit);
        Usage = new SlotUsage(
            Size: SharedCount + exclusiveCount,
            yieldableCount,
            Spare: Math.Max(0, yieldableCount - 1),
            Singles: yieldableCount == 1 ? 1 : 0,
            Lasting: SharedCount - UnpinnedCount + exclusiveCount + _countsByKind[(int)ServerKind.Listening],
            Leaving: Promises.Count
        );
        DatabaseLimit.UpdateUsage(this, previous, Usage);
        UserLimit.UpdateUsage(this, previous, Usage);
        _countedHostLimit?.UpdateUsage(this, previous, default);
        (_countedHostLimit = hostLimit)?.UpdateUsage(this, default, Usage);
    }

    internal void OnServerClosed(long now) => _serverClosedAt = now;

    /// <summary>Records that the pool has no server and needs one.</summary>
    /// <param name="quickPeriod">Time after a server's end within which the need counts as steady.</param>
    internal void OnFirstServerNeeded(long now, long quickPeriod)
    {
        if (_serverClosedAt != SlotScheduler.Never)
            _quickReopenCount = now - _serverClosedAt < quickPeriod ? Math.Min(_quickReopenCount + 1, 2) : 0;
        _serverClosedAt = SlotScheduler.Never;
    }

    private protected abstract void AcquireHostSlot();

    private protected abstract void ReleaseHostSlot();
}
