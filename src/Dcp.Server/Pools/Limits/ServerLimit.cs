using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>
/// A limit on the servers of several pools, with the claims that it has refused and the pools that hold its slots.
/// Everything that this type adds is guarded by the lock of <see cref="SlotScheduler"/>.
/// </summary>
internal sealed class ServerLimit(LimitLevel level, int limit) : ConnectionLimit(limit)
{
    private static readonly Comparer<SlotClaim> s_byPosition = Comparer<SlotClaim>.Create(
        (one, other) => one.Position.CompareTo(other.Position)
    );

    private volatile bool _hasClaims;

    internal LimitLevel Level => level;

    internal string SettingName =>
        level switch
        {
            LimitLevel.Database => "max_db_connections",
            LimitLevel.User => "max_user_connections",
            _ => "max_host_connections",
        };

    /// <summary>The reason to close a server whose slot under this limit is needed.</summary>
    internal CloseReason EvictionReason => field ??= CloseReason.Evicted.Format(SettingName);

    /// <summary>A pool waits for a slot, or did a moment ago. Any thread may read it.</summary>
    internal bool HasClaims => _hasClaims;

    /// <summary>The claims for a pool's first server, in order. There may be thousands.</summary>
    internal List<SlotClaim> FirstClaims => field ??= [];

    /// <summary>The other claims. Their pools hold slots, so the limit bounds their number.</summary>
    internal List<SlotClaim> FurtherClaims => field ??= [];

    /// <summary>The pools that have servers.</summary>
    internal HashSet<SlotHolder> Holders => field ??= [];

    /// <summary>The sum over <see cref="Holders"/>.</summary>
    internal SlotUsage Usage { get; private set; }

    /// <summary>The claim that keeps one of the slots empty while it waits at a later limit, or null.</summary>
    internal SlotClaim? PartialClaim { get; set; }

    /// <summary>The number of servers above the limit that are not being closed yet.</summary>
    internal int Surplus => Max == 0 ? 0 : Count - Usage.Leaving - Max;

    /// <summary>Pools with a single server hold at most half of the slots.</summary>
    internal bool HasFewSingles => 2 * Usage.Singles <= Max;

    internal void Enqueue(SlotClaim claim)
    {
        if (claim.IsFirst)
            FirstClaims.Insert(~FirstClaims.BinarySearch(claim, s_byPosition), claim);
        else
            FurtherClaims.Add(claim);
        _hasClaims = true;
    }

    internal void Dequeue(SlotClaim claim)
    {
        if (claim.IsFirst)
            FirstClaims.RemoveAt(FirstClaims.BinarySearch(claim, s_byPosition));
        else
            FurtherClaims.Remove(claim);
        _hasClaims = FirstClaims.Count + FurtherClaims.Count > 0;
    }

    /// <summary>Replaces a pool's part of <see cref="Usage"/>.</summary>
    internal void UpdateUsage(SlotHolder holder, SlotUsage from, SlotUsage to)
    {
        Usage = Usage - from + to;
        if (to == default)
            Holders.Remove(holder);
        else
            Holders.Add(holder);
    }
}

/// <summary>The shared limits, in the order in which a claim acquires their slots.</summary>
internal enum LimitLevel
{
    Database,
    User,
    Host,
}

/// <summary>The servers of one pool, or of all pools under a limit.</summary>
/// <param name="Size">Those that count towards a pool's share: all but the listening and the leaving ones.</param>
/// <param name="Yieldable">Those that a pool can be asked for: not the pinned ones, but those of sessions.</param>
/// <param name="Spare">The yieldable ones beyond each pool's last.</param>
/// <param name="Singles">The yieldable ones that are the only one of their pool.</param>
/// <param name="Lasting">Those that no waiting client can expect: pinned, listening, dedicated or in a session.</param>
/// <param name="Leaving">Those that are being closed to free their slots.</param>
internal readonly record struct SlotUsage(int Size, int Yieldable, int Spare, int Singles, int Lasting, int Leaving)
{
    public static SlotUsage operator +(SlotUsage left, SlotUsage right) => left.Add(right, 1);

    public static SlotUsage operator -(SlotUsage left, SlotUsage right) => left.Add(right, -1);

    private SlotUsage Add(SlotUsage other, int factor) =>
        new(
            Size + (factor * other.Size),
            Yieldable + (factor * other.Yieldable),
            Spare + (factor * other.Spare),
            Singles + (factor * other.Singles),
            Lasting + (factor * other.Lasting),
            Leaving + (factor * other.Leaving)
        );
}
