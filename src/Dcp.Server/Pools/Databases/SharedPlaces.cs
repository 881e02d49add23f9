using System.Diagnostics.CodeAnalysis;

namespace Dcp.Server.Pools;

/// <summary>
/// Places that several owners share fairly. Some owners have a guarantee: a number of places that is reserved for each
/// of them. The others are lent to any owner. If none is free, the owner with the most returns one at a time to owners
/// with fewer. So owners that need more finally have equal numbers, and no place is idle while an owner needs it. Has
/// no clock and no lock: the caller provides both.
/// </summary>
/// <param name="total">Counts all places, and has their limit.</param>
/// <param name="memory">Time for which a refused owner has priority over those with more places.</param>
/// <param name="hasGuarantee">The owner has a guarantee.</param>
internal sealed class SharedPlaces<T>(Budget total, long memory, Func<T, bool> hasGuarantee)
    where T : notnull
{
    private sealed class Holding
    {
        internal required int Guaranteed { get; set; }

        internal int Count { get; set; }

        /// <summary>Time of the last refusal; null if the owner has got a place since.</summary>
        internal long? WantedAt { get; set; }

        /// <summary>
        /// Time when another owner was last asked to return a place for this one; null if it has got one since.
        /// </summary>
        internal long? PromisedAt { get; set; }
    }

    private readonly Dictionary<T, Holding> _holdings = [];
    private int _owners;
    private int _guaranteed;

    /// <summary>Number of guaranteed places that their owners have taken.</summary>
    private int _covered;
    private long _wantedAt = long.MinValue / 2;

    /// <summary>Owners that have places or want one.</summary>
    internal IEnumerable<T> Owners => _holdings.Keys;

    /// <summary>Number of free places that are reserved for owners with fewer than their guarantee.</summary>
    private int Kept => (_owners * _guaranteed) - _covered;

    /// <summary>
    /// Guarantee of each owner: a percentage of an equal share, but at least one if there are enough places.
    /// </summary>
    internal static int PartOf(int limit, int percent, int owners) =>
        percent == 0 || owners == 0 || owners >= limit ? 0 : (int)Math.Max(1, (long)limit * percent / 100 / owners);

    /// <param name="owners">Number of owners with a guarantee, including those without places.</param>
    /// <param name="guaranteed">Number of places for each; their sum must not exceed the limit.</param>
    internal void Configure(int owners, int guaranteed)
    {
        (_owners, _guaranteed) = (owners, guaranteed);
        foreach (var (owner, holding) in _holdings)
            holding.Guaranteed = GuaranteedOf(owner);
        _covered = _holdings.Values.Sum(holding => Math.Min(holding.Count, holding.Guaranteed));
    }

    internal int GuaranteedOf(T owner) => hasGuarantee(owner) ? _guaranteed : 0;

    internal int CountOf(T owner) => _holdings.GetValueOrDefault(owner)?.Count ?? 0;

    /// <summary>Maximum number of places that an owner can ever have: all that are not reserved for others.</summary>
    internal int MostOf(T owner) => total.Limit - ((_owners * _guaranteed) - GuaranteedOf(owner));

    /// <summary>The number of free places that are not guaranteed to an owner.</summary>
    internal int Free => total.Limit - total.Taken - Kept;

    /// <param name="ahead">Number of places that are reserved for other requests, and how many of these are the
    /// owner's.</param>
    /// <param name="isUrgent">Owners with fewer places have no priority.</param>
    internal bool TryTake(T owner, long now, (int All, int Own) ahead = default, bool isUrgent = false)
    {
        var own = Find(owner);
        var isSure = own.Count + ahead.Own < own.Guaranteed;
        if ((!isSure && (Free <= ahead.All || (!isUrgent && MustWait(own, now)))) || !total.TryTake())
        {
            Forget(owner, own);
            return false;
        }

        Count(own);
        own.WantedAt = own.PromisedAt = null;
        return true;
    }

    /// <summary>Counts places that are already in use, regardless of the limits.</summary>
    internal void Add(T owner, int count)
    {
        var own = Find(owner);
        for (var i = 0; i < count; i++)
        {
            _ = total.TryTake(0);
            Count(own);
        }

        Forget(owner, own);
    }

    internal void Give(T owner)
    {
        var own = _holdings[owner];
        if (own.Count <= own.Guaranteed)
            _covered--;
        own.Count--;
        total.Give();
        Forget(owner, own);
    }

    /// <summary>Records that the owner was refused and needs a place.</summary>
    internal void Want(T owner, long now)
    {
        Find(owner).WantedAt = now;
        _wantedAt = now;
    }

    /// <summary>
    /// Finds the owner that must return a place for one that needs it: the one with the most, if it has at least two
    /// more. False if there is none, or if one was asked a moment ago.
    /// </summary>
    internal bool TryFindLender(T owner, long now, [MaybeNullWhen(false)] out T lender)
    {
        var own = Find(owner);
        lender = default;
        if (own.PromisedAt is { } since && now - since < memory)
            return false;
        var most = own.Count + 1;
        T? found = default;
        foreach (var (other, holding) in _holdings)
        {
            if (holding.Count > most && holding.Count > holding.Guaranteed)
                (found, most) = (other, holding.Count);
        }

        if (most == own.Count + 1)
            return false;
        own.PromisedAt = now;
        lender = found!;
        return true;
    }

    /// <summary>Owners that need a place, those with the fewest first.</summary>
    internal IReadOnlyList<T> FindWanting(long now) =>
        now - _wantedAt >= memory
            ? []
            :
            [
                .. _holdings
                    .Where(one => IsWanting(one.Value, now))
                    .OrderBy(one => one.Value.Count)
                    .Select(one => one.Key),
            ];

    /// <summary>An owner with fewer places needs one too, and has priority.</summary>
    private bool MustWait(Holding own, long now)
    {
        if (now - _wantedAt >= memory)
            return false;
        foreach (var (owner, other) in _holdings)
        {
            if (other.Count < own.Count && IsWanting(other, now))
                return true;
            if (other == own || IsWanting(other, now))
                continue;
            other.WantedAt = null;
            Forget(owner, other);
        }

        return false;
    }

    private bool IsWanting(Holding holding, long now) => holding.WantedAt is { } since && now - since < memory;

    private void Count(Holding own)
    {
        if (own.Count < own.Guaranteed)
            _covered++;
        own.Count++;
    }

    private Holding Find(T owner)
    {
        if (!_holdings.TryGetValue(owner, out var own))
            _holdings[owner] = own = new Holding { Guaranteed = GuaranteedOf(owner) };
        return own;
    }

    /// <summary>Removes an owner that has no places and needs none, to save memory and time.</summary>
    private void Forget(T owner, Holding own)
    {
        if (own is { Count: 0, WantedAt: null })
            _holdings.Remove(owner);
    }
}
