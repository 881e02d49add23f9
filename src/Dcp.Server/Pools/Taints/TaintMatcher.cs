using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>
/// Matches a pool's servers with the clients that tolerate their taints. A server is reserved for clients like its last
/// one, so that the pool splits between the kinds of clients, and rarely has to replace one. A part of <see
/// cref="PoolScheduler"/>, which only asks it about clients with <see cref="Tolerations"/>. Under the pool's lock.
/// </summary>
internal sealed class TaintMatcher(ServerLists servers, WaitQueue queue, LoginBackoff logins, PoolTime time)
{
    /// <summary>Maximum number of clients on one reactor that are searched for one that fits.</summary>
    private const int MaxSearchDistance = 256;

    /// <summary>
    /// The number of transactions between two claims of clients that have a server, unless one waits for as long as a
    /// reservation lasts. Otherwise a pool with slow transactions would pass its servers back and forth.
    /// </summary>
    private const int MinAssignmentsPerClaim = 100;

    /// <summary>The wait after which a client takes a reserved server, and the pause before the next one may.</summary>
    private static readonly TimeSpan s_maxWait = TimeSpan.FromMilliseconds(100);

    private readonly long _maxWait = time.ToClockTicks(s_maxWait);

    /// <summary>The client for which a server was last closed, and the number of that wait.</summary>
    private (Waiter? Client, long Sequence) _claimant;

    private long _nextClaimAt = long.MinValue;
    private long _assignmentsSinceClaim = MinAssignmentsPerClaim;
    private bool _hasClosedSinceLoginFailure;

    private Waiter? Claimant =>
        _claimant.Client is { List: not null } client && client.Sequence == _claimant.Sequence ? client : null;

    private long ReservationTime => 10 * _maxWait;

    private bool IsClosingServer => servers.All.Any(static server => IsReplacement(server.CloseReason));

    internal static bool IsReplacement(CloseReason? reason) =>
        ReferenceEquals(reason, CloseReason.Tainted) || ReferenceEquals(reason, CloseReason.TempBuffersFixed);

    internal void OnAssigned(PooledServer server, Tolerations tolerations, long now)
    {
        if (!tolerations.ExpectsSettings || tolerations.GetFit(server) != Fit.Spoils)
            server.Taints.ReservedUntil = now + ReservationTime;
        _assignmentsSinceClaim++;
        if (Claimant is null)
            _claimant = default;
        _hasClosedSinceLoginFailure &= logins.LastError is not null;
    }

    /// <summary>The idle server that fits the client best; null if it may use none.</summary>
    /// <param name="usual">The server that it would get without taints.</param>
    internal PooledServer? FindIdle(Waiter client, PooledServer? usual, long now)
    {
        if (usual is not null && GetFit(usual, client) == Fit.Exact)
            return usual;

        (PooledServer? Server, Fit Fit) best = default;
        var takesReserved = TakesReserved(client);
        for (var i = 0; i < servers.ReactorCount && best.Fit != Fit.Exact; i++)
        {
            var server = servers.PeekIdleOn((client.ReactorIndex + i) % servers.ReactorCount, oldest: false);
            for (; server is not null && best.Fit != Fit.Exact; server = server.Previous)
            {
                var fit = GetFit(server, client);
                if (fit > best.Fit && (fit != Fit.Spoils || takesReserved || !IsReserved(server, now)))
                    best = (server, fit);
            }
        }

        return best.Server;
    }

    /// <summary>A waiting client that may use one of the idle servers; null if there is none.</summary>
    internal Waiter? FindWaiterForIdle(long now)
    {
        for (var i = 0; i < servers.ReactorCount; i++)
        {
            for (var server = servers.PeekIdleOn(i, oldest: false); server is not null; server = server.Previous)
            {
                if (FindWaiter(server, now) is { } client)
                    return client;
            }
        }

        return null;
    }

    /// <summary>An idle server from another process, which a check has to ask for the client's taints first.</summary>
    internal PooledServer? FindUnprobed(Waiter client)
    {
        for (var i = 0; i < servers.Count && client.Tolerations is not null; i++)
        {
            if (servers.All[i] is { State: ServerState.Idle } server && NeedsProbe(server, client))
                return server;
        }

        return null;
    }

    /// <summary>The client for a returned server. Null if there is none, or it needs a probe or a close.</summary>
    /// <param name="next">The client whose turn it is.</param>
    internal Waiter? Choose(PooledServer server, Waiter next, long now)
    {
        if (!server.HasServed && Claimant is { } claimant && MayUse(server, claimant, now))
            return claimant;
        if (MayUse(server, next, now))
            return next;
        if (NeedsProbe(server, next))
            return null;

        var (spoils, hasServer) = (GetFit(server, next) == Fit.Spoils, HasServerFor(next));
        if (spoils && !hasServer)
            return next;

        var other = FindWaiter(server, now);
        if (other is null || servers.CountInState(ServerState.New) > 0)
            return other;

        // In a long queue all clients wait. And in an overload, the next client is often the newest.
        var wait = now - next.WaitingSince;
        var isStarved = hasServer
            ? wait >= _maxWait + (2 * (now - other.WaitingSince)) && MayClaim(next, now)
            : wait >= _maxWait || (queue.OverloadOrder is not null && now >= _nextClaimAt);
        if (!isStarved || !(spoils || TryMarkForClose(server, next)))
            return other;

        (_nextClaimAt, _assignmentsSinceClaim) = (now + _maxWait, 0);
        return spoils ? next : null;
    }

    /// <summary>
    /// Finds an idle server for a client that may use none, and for which none can be opened now. The server is no
    /// longer reserved, or else it is marked for closing. Null if the client has to wait.
    /// </summary>
    /// <param name="isFull">Only a free slot would allow a login.</param>
    internal PooledServer? Claim(Waiter client, bool isFull, long now)
    {
        if (FindIdle(client, usual: null, now) is not null)
            return null;

        var server = FindLeastNeeded(client);
        var isStarved = now - client.WaitingSince >= _maxWait && MayClaim(client, now);
        if (GetFit(server, client) == Fit.Spoils)
        {
            if (!isStarved && (!isFull || HasServerFor(client)))
                return null;
            server.Taints.ReservedUntil = long.MinValue;
        }
        else
        {
            var isDue = isStarved || !IsReserved(server, now) || (Claimant is null && !HasServerFor(client));
            if (!isFull || !isDue || !TryMarkForClose(server, client))
                return null;
        }

        (_nextClaimAt, _assignmentsSinceClaim) = (now + _maxWait, 0);
        return server;
    }

    /// <summary>Gives a client the last login's error, if no server fits it and new ones are refused.</summary>
    internal bool TryReject(Waiter client, long now)
    {
        if (!logins.IsBackingOff(now) || logins.IsUnavailable || servers.Count == 0 || HasServerFor(client, Fit.Spoils))
            return false;
        if (servers.All.Any(server => NeedsProbe(server, client)))
            return false;

        queue.Remove(client);
        client.Failure = logins.CreateCachedError();
        return true;
    }

    /// <summary>Lets the pool call <see cref="Claim"/> again, even if nothing else happens.</summary>
    internal static PoolDecision WithRetry(PoolDecision wait) =>
        wait.IsResolvable ? wait : wait with { RetryDelay = s_maxWait / 2 };

    private static Fit GetFit(PooledServer server, Waiter client) => client.Tolerations?.GetFit(server) ?? Fit.Exact;

    private static bool NeedsProbe(PooledServer server, Waiter client) =>
        server.Taints.NeedsProbe(client.Tolerations!.TestedSettings);

    private static bool IsReserved(PooledServer server, long now) => now < server.Taints.ReservedUntil;

    private static bool MayUse(PooledServer server, Waiter client, long now) =>
        GetFit(server, client) is var fit && (fit > Fit.Spoils || (fit == Fit.Spoils && !IsReserved(server, now)));

    private bool MayClaim(Waiter client, long now) =>
        now >= _nextClaimAt
        && (_assignmentsSinceClaim >= MinAssignmentsPerClaim || now - client.WaitingSince >= ReservationTime);

    /// <summary>Where no client has defined a setting, a mere expectation must not cost a wait.</summary>
    private bool TakesReserved(Waiter client) => client.Tolerations!.ExpectsSettings && !HasServerFor(client);

    /// <summary>The pool has a server for the client, which may be in use.</summary>
    private bool HasServerFor(Waiter client, Fit least = Fit.Blank)
    {
        for (var i = 0; i < servers.Count; i++)
        {
            var server = servers.All[i];
            if (server is { State: not ServerState.New, CloseReason: null } && GetFit(server, client) >= least)
                return true;
        }

        return false;
    }

    /// <summary>The oldest client that may use the server, or in an overload the newest.</summary>
    private Waiter? FindWaiter(PooledServer server, long now)
    {
        var isNewestFirst = queue.OverloadOrder is not null;
        Waiter? found = null;
        for (var i = 0; i < servers.ReactorCount; i++)
        {
            var client = queue.PeekOn(i, oldest: !isNewestFirst);
            for (var distance = 0; client is not null && !MayUse(server, client, now); distance++)
                client =
                    distance == MaxSearchDistance ? null
                    : isNewestFirst ? client.Previous
                    : client.Next;
            if (client is not null && (found is null || client.Sequence > found.Sequence == isNewestFirst))
                found = client;
        }

        return found;
    }

    /// <summary>Prefers an idle server that needs no login.</summary>
    private PooledServer FindLeastNeeded(Waiter client) =>
        servers.Idle.MinBy(server => (GetFit(server, client) == Fit.None, server.Taints.ReservedUntil))!;

    /// <summary>
    /// While logins fail, only one server is given up. That helps if the database has too many connections, and
    /// otherwise leaves the pool to the clients that it fits.
    /// </summary>
    private bool TryMarkForClose(PooledServer server, Waiter client)
    {
        var areLoginsFailing = logins.LastError is not null;
        if (IsClosingServer || (areLoginsFailing && _hasClosedSinceLoginFailure))
            return false;

        (_claimant, _hasClosedSinceLoginFailure) = ((client, client.Sequence), areLoginsFailing);
        server.MarkForClose(
            client.Tolerations!.ChangesTempBuffers ? CloseReason.TempBuffersFixed : CloseReason.Tainted
        );
        return true;
    }
}
