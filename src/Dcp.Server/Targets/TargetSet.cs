using Dcp.Server.Config;
using Dcp.Server.Metrics;

namespace Dcp.Server.Targets;

/// <summary>
/// The targets of a frontend or of a database. Chooses one for each new connection by policy, weights, health and
/// limits, and counts the connections of each. Any thread; one lock, only for list operations.
/// <c>TargetSet.Checks.cs</c> has the checks.
/// </summary>
internal sealed partial class TargetSet
{
    /// <summary>
    /// Time for which other targets are preferred after a failed connection. It doubles with each further failure, up
    /// to 8 s.
    /// </summary>
    private static readonly TimeSpan s_avoidFirst = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private readonly Random _random;
    private Member[] _members = [];
    private Candidate[] _candidates = [];
    private IReadOnlyList<TargetEntry> _entries = [];
    private SessionAttrs _attrs;
    private bool _allBackups;
    private long _order;

    /// <param name="name">The name of the frontend or database, for the log.</param>
    internal TargetSet(
        string name,
        TargetServices services,
        BalanceChoice choice,
        IReadOnlyList<TargetEntry> entries,
        Random? random = null
    )
    {
        Name = name;
        _services = services;
        Lag = new LagMeasuring(this, services);
        Rate = new RateCounter(Clock);
        Uptime = new Uptime(Clock);
        _random = random ?? Random.Shared;
        Configure(choice, entries, allBackups: false);
    }

    internal string Name { get; }

    internal BalanceChoice Choice { get; private set; }

    /// <summary>The members in the order of the configuration. Each change creates a new array.</summary>
    internal IReadOnlyList<Member> Members => Volatile.Read(ref _members);

    /// <summary>The state of the database's hosts.</summary>
    internal KnownHosts Known { get; } = new();

    /// <summary>Time since which clients wait for a host with the required role (timestamp), or null.</summary>
    internal long? ShortSince { get; set; }

    /// <summary>The rate of connections per second.</summary>
    internal RateCounter Rate { get; }

    /// <summary>The set is up while at least one member may get new connections.</summary>
    internal Uptime Uptime { get; }

    /// <summary>The largest number of simultaneous connections, over all members.</summary>
    internal int Peak { get; private set; }

    private TimeProvider Clock => _services.Clock;

    /// <summary>
    /// Chooses a member and counts a connection to it, which the caller gives back. Null if there is none. If
    /// <paramref name="isFull"/> is true, the only reason is a lack of room, so that waiting helps.
    /// </summary>
    internal Member? Choose(BalanceRequest request, out bool isFull)
    {
        lock (_gate)
        {
            var count = Gather(request, backups: false, out isFull);
            if (count == 0 && !isFull)
                count = Gather(request, backups: true, out isFull);
            if (count == 0)
                return null;
            var candidates = _candidates.AsSpan(0, count);
            var chosen =
                count == 1 ? candidates[0].Member
                : request.Fill ? Policies.LeastConn(candidates)
                : Policies.Choose(Choice, candidates, request.Source, _random);
            Count(chosen);
            return chosen;
        }
    }

    /// <summary>Counts an existing connection. Null if the set has no such target.</summary>
    internal Member? Find(Config.Target target, System.Net.EndPoint endPoint)
    {
        lock (_gate)
        {
            Member? found = null;
            foreach (var member in _members)
            {
                if (member.Entry.Target != target)
                    continue;
                if (found is null || Equals(member.EndPoint, endPoint))
                    found = member;
            }

            if (found is not null)
                Count(found);
            return found;
        }
    }

    /// <summary>Stops counting a connection that has ended.</summary>
    internal static void Give(Member member) => member.Give();

    /// <summary>A member has come back, and the connections are still distributed as without it.</summary>
    internal bool IsSettling { get; private set; }

    /// <summary>All members have their fair share, unless one is still growing into it.</summary>
    internal void Settled()
    {
        lock (_gate)
        {
            var now = Clock.GetTimestamp();
            IsSettling = _members.Any(member => member.IsOpen && member.Weight(Clock, now) < member.ConfiguredWeight);
        }
    }

    /// <summary>Notes a successful connection. Earlier failures of the member no longer matter.</summary>
    internal void Reached(Member member)
    {
        lock (_gate)
        {
            member.LastReached = ++_order;
            if (member.Failures == 0)
                return;
            member.Failures = 0;
            member.AvoidUntil = 0;
            CameBack(member);
        }
    }

    /// <summary>Notes a failed connection. Others are preferred for a while, and a check runs at once.</summary>
    /// <param name="why">The reason, for people.</param>
    internal void Failed(Member member, string why)
    {
        lock (_gate)
        {
            member.Missed(why);
            var avoid = s_avoidFirst * Math.Pow(2, Math.Min(member.Failures - 1, 4));
            member.AvoidUntil = Clock.GetTimestamp() + (long)(avoid.TotalSeconds * Clock.TimestampFrequency);
        }

        member.Checks?.Hurry();
    }

    /// <summary>
    /// Handles a host that closes idle connections because it shuts down. Other members are preferred from now on. If
    /// its checks ask for readiness, it gets no new connections until they succeed. A single address stays in use.
    /// </summary>
    internal void HostShutsDown(Member member)
    {
        if (!member.Entry.Check.Method.IsReadiness)
        {
            if (_members.Length > 1)
                Failed(member, "announced shutdown");
            return;
        }

        if (!Leaving(member, true, "announced shutdown"))
            return;
        member.Checks?.Hurry();
        _services.Changed?.Invoke(member);
    }

    /// <summary>Sets the role that hosts must have for servers to use them.</summary>
    internal void Want(SessionAttrs attrs)
    {
        lock (_gate)
        {
            _attrs = attrs;
            Known.Configure(attrs, _members);
        }
    }

    /// <summary>The preferred locality: nearer members are chosen first. Null if all are equal.</summary>
    internal Locality? Home { get; private set; }

    /// <summary>Sets the preferred locality.</summary>
    internal void PlaceAt(Locality? home)
    {
        lock (_gate)
        {
            if (Home == home)
                return;
            Home = home;
            foreach (var member in _members)
                Measure(member);
        }
    }

    /// <summary>Notes the locality that a member has reported.</summary>
    internal void Learn(Member member, Locality locality)
    {
        lock (_gate)
        {
            member.Locality = locality;
            Measure(member);
        }
    }

    /// <summary>Calculates a member's distance. Under the lock.</summary>
    private void Measure(Member member)
    {
        var distance = Home is null || member.Locality is null ? 0 : Home.DistanceTo(member.Locality);
        if (member.Distance == distance)
            return;
        member.Distance = distance;
        IsSettling = true;
    }

    /// <summary>
    /// The two members between which a connection should move, or null if each has its share. Not for policies that do
    /// not distribute evenly.
    /// </summary>
    internal Excess? FindImbalance(SessionAttrs attrs)
    {
        if (Choice.Kind is BalanceKind.Disable or BalanceKind.First or BalanceKind.Source)
            return null;
        lock (_gate)
        {
            var count = Gather(new BalanceRequest(Attrs: attrs), backups: false, out _);
            return count == 0
                ? null
                : FindStray(count) ?? (count < 2 ? null : Imbalance.Find(_candidates.AsSpan(0, count)));
        }
    }

    /// <summary>
    /// Finds connections that are farther away than necessary, and should all move. Under the lock, after
    /// <see cref="Gather"/>.
    /// </summary>
    private Excess? FindStray(int count)
    {
        if (Home is null)
            return null;
        var near = _candidates[0].Member;
        foreach (var member in _members)
        {
            if (member.Distance > near.Distance && member.Active > 0)
                return new Excess(member, near, member.Active);
        }

        return null;
    }

    /// <summary>Counts a connection to the chosen member. Under the lock.</summary>
    private void Count(Member chosen)
    {
        chosen.Take(++_order);
        Rate.Count();
        var active = 0;
        foreach (var member in _members)
            active += member.Active;
        if (active > Peak)
            Peak = active;
    }

    /// <summary>Notes that a member has come back. Under the lock.</summary>
    private void CameBack(Member member)
    {
        member.BackSince = Clock.GetTimestamp();
        IsSettling = true;
    }

    /// <summary>
    /// Collects the best available members: those with the right role that could be reached recently; else those that
    /// could not be reached; else those with another role when they were last asked. Under the lock.
    /// </summary>
    private int Gather(in BalanceRequest request, bool backups, out bool isFull)
    {
        var now = Clock.GetTimestamp();
        var best = int.MaxValue;
        var count = 0;
        isFull = false;
        foreach (var member in _members)
        {
            if (member.Entry.Backup != backups || !member.IsOpen || request.Tried?.Contains(member) == true)
                continue;
            if (!member.HasRoom)
            {
                isFull = true;
                continue;
            }

            var rank = member.RankFor(request.Attrs, now);
            if (rank > best)
                continue;
            if (rank < best)
                count = 0;
            best = rank;
            _candidates[count++] = new Candidate(member, member.Weight(Clock, now));
            if (backups && !_allBackups)
                break;
        }

        if (count > 0)
            isFull = false;
        return count;
    }
}
