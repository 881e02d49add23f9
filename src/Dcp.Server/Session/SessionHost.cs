using System.Net;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Listen;
using Dcp.Server.Metrics;
using Dcp.Server.Pools;
using Dcp.Server.Statements;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Session;

/// <summary>
/// Everything that sessions share: settings, databases, pools, cancel keys, the log, and the list of sessions of each
/// reactor. Any thread, unless a member says otherwise.
/// </summary>
internal sealed class SessionHost
{
    private readonly SessionSet[] _sets;
    private readonly WelcomeMessages[] _welcomes;
    private static readonly StopRequest s_demoted = StopRequest.Closing("the database has become a standby");

    private readonly List<(Connection Connection, Func<string, string?>? EntryOf)>[] _held;
    private int _clients;

    internal SessionHost(
        Catalog catalog,
        PoolSet pools,
        PoolerLog log,
        IConsole console,
        IReadOnlyList<Reactor> reactors
    )
    {
        Catalog = catalog;
        Pools = pools;
        Log = log;
        Console = console;
        Reactors = reactors;
        Listening = new ListenHubs(reactors);
        LoginPenalty = new LoginPenalty(reactors[0].Clock);
        CancelKeys = new CancelKeys(() => catalog.Settings.PeerId);
        _sets = [.. reactors.Select(reactor => new SessionSet(reactor))];
        _held = [.. reactors.Select(_ => new List<(Connection, Func<string, string?>?)>())];
        _welcomes = [.. reactors.Select(_ => new WelcomeMessages())];
        _costs = new StatementCosts?[reactors.Count];
    }

    internal Catalog Catalog { get; }

    internal PoolSet Pools { get; }

    internal PoolerLog Log { get; }

    internal IConsole Console { get; }

    internal IReadOnlyList<Reactor> Reactors { get; }

    /// <summary>The connections that listen to notifications for clients.</summary>
    internal ListenHubs Listening { get; }

    /// <summary>The prepared statements of all clients.</summary>
    internal StatementTable Statements { get; } = new();

    internal Questions Questions { get; } = new();

    /// <summary>The statements that took most time on this reactor. Only there.</summary>
    internal StatementCosts CostsOn(Reactor reactor) => _costs[reactor.Index] ??= new StatementCosts(reactor);

    private readonly StatementCosts?[] _costs;

    /// <summary>Calls of statements that wait to be sent to a receiver of traces.</summary>
    internal SpanQueue Spans { get; } = new();

    /// <summary>Made on first use, as it is large and few clients share a name.</summary>
    internal SharedWrites SharedWrites => LazyInitializer.EnsureInitialized(ref field, () => new SharedWrites());

    /// <summary>The encoded parameters for new clients on this reactor. Only there.</summary>
    internal WelcomeMessages WelcomeOn(Reactor reactor) => _welcomes[reactor.Index];

    internal DrainedAddresses Draining { get; } = new();

    internal CancelKeys CancelKeys { get; }

    /// <summary>Login data that clients share: salts, and derived keys.</summary>
    internal FrontendLoginOptions Logins
    {
        get
        {
            var iterations = Settings.ScramIterations;
            return field.Iterations == iterations
                ? field
                : field = new FrontendLoginOptions
                {
                    Salts = field.Salts,
                    Cache = field.Cache,
                    Iterations = iterations,
                };
        }
    } = new();

    internal LoginPenalty LoginPenalty { get; }

    internal Administrators Administrators { get; } = new();

    /// <summary>The last secret from auth_query was a SCRAM one. Any thread.</summary>
    internal bool IsToldScram
    {
        get => Volatile.Read(ref _isToldScram);
        set => Volatile.Write(ref _isToldScram, value);
    }

    private bool _isToldScram;

    internal PoolerSettings Settings => Catalog.Settings;

    /// <summary>The TLS settings for clients. A reload replaces them.</summary>
    internal ClientTls Tls { get; set; } = new(null, false);

    /// <summary>The number of connected clients, including those in login.</summary>
    internal int Clients => Volatile.Read(ref _clients);

    /// <summary>
    /// Set when clients no longer get a server. A client that asks for one is disconnected with this error.
    /// </summary>
    internal StopRequest? RefusingServers { get; private set; }

    /// <summary>The reason why a load balancer should send no clients, apart from a shutdown; null for none.</summary>
    internal string? WhyNotReady =>
        !Draining.IsEmpty ? "draining"
        : Catalog.Config is { HasNoUsers: true, Frontends.Count: 0 } ? "no user can log in"
        : PeerGroup is { IsUnknown: true } ? "peer_dns_name does not list this dcp yet"
        : null;

    /// <summary>The process is shutting down, and only the console accepts new clients. Any thread.</summary>
    internal bool IsEnding
    {
        get => Volatile.Read(ref _isEnding);
        set => Volatile.Write(ref _isEnding, value);
    }

    private bool _isEnding;

    /// <summary>Receives clients while another process takes them over; null if none does. Any thread.</summary>
    internal IDeparture? Departure
    {
        get => Volatile.Read(ref _departure);
        set => Volatile.Write(ref _departure, value);
    }

    private IDeparture? _departure;

    /// <summary>
    /// Passes on cancel requests for unknown clients, by process id and secret, to the process that this one is taking
    /// over from. True if that process still has clients. Any thread.
    /// </summary>
    internal Func<int, byte[], bool>? CancelAtPredecessor { get; set; }

    /// <summary>SUSPEND is in effect: dcp reads nothing from clients or servers. Any thread.</summary>
    internal bool IsSuspended => Volatile.Read(ref _suspender) is not null;

    private ClientSession? _suspender;

    internal void Suspend(ClientSession by) => Volatile.Write(ref _suspender, by);

    /// <summary>Ends SUSPEND, if it is in effect.</summary>
    internal void Resume()
    {
        if (Interlocked.Exchange(ref _suspender, null) is null)
            return;
        ReleaseHeld();
        foreach (var (reactor, set) in Reactors.Zip(_sets))
        {
            reactor.Post(() =>
            {
                foreach (var session in set.Sessions)
                    session.Signal.Set();
            });
        }
    }

    /// <summary>Ends SUSPEND if the client that issued it has disconnected.</summary>
    internal void ResumeFrom(ClientSession session)
    {
        if (!ReferenceEquals(Volatile.Read(ref _suspender), session))
            return;
        Log.Note("admin disappeared when suspended, doing RESUME");
        Resume();
    }

    /// <summary>Cancel requests for clients of other processes.</summary>
    internal PeerCancels Peers { get; } = new();

    /// <summary>The peers of peer_dns_name; null without that setting.</summary>
    internal PeerGroup? PeerGroup { get; set; }

    /// <summary>
    /// Asks the other nodes to cancel the query of the client with this process id and secret. True if one of them has
    /// done so. Null without a cluster or peer_dns_name.
    /// </summary>
    internal Func<int, byte[], Task<bool>>? CancelElsewhere { get; set; }

    /// <summary>Disconnects clients that wait for a server, and from now on those that ask for one.</summary>
    internal void RefuseServers(StopRequest request)
    {
        RefusingServers = request;
        Stop(request, session => session.State == ClientState.Waiting);
    }

    /// <summary>The reason to disconnect a client before its next transaction; null if it may stay.</summary>
    internal StopRequest? SendingAwayOf(ClientSession session) =>
        !Draining.IsEmpty && Draining.Covers(session.Connection.LocalEndPoint) ? StopRequest.AddressLeaves
        : session.ToClient.IsMisled ? s_demoted
        : null;

    /// <summary>
    /// The client can be disconnected now without interrupting a transaction. A replication client's stream never ends
    /// by itself, and continues on a new connection.
    /// </summary>
    internal static bool MayCut(ClientSession session) => session.HoldsNothing || session.Identity.Replication.IsWanted;

    /// <summary>
    /// Disconnects clients of this address: those that hold no server, or all of them. Returns how many are left.
    /// </summary>
    internal async Task<int> DrainAsync(IPAddress address, bool all)
    {
        var left = await CollectAsync(session =>
        {
            if (session.IsConsole || !DrainedAddresses.IsAt(session.Connection.LocalEndPoint, address))
                return false;
            if (all || MayCut(session))
                session.Stop(StopRequest.AddressLeaves);
            return true;
        });
        return left.Count(isLeft => isLeft);
    }

    /// <summary>
    /// Accepts clients that had to wait while an address was drained or dcp was suspended. Clients of an address that
    /// is being removed are disconnected with an error.
    /// </summary>
    internal void ReleaseHeld()
    {
        foreach (var reactor in Reactors)
        {
            reactor.Post(() =>
            {
                var held = _held[reactor.Index];
                _held[reactor.Index] = [];
                foreach (var (connection, entryOf) in held)
                    Accept(connection, entryOf);
            });
        }
    }

    /// <summary>Begins the session of a new client. On its reactor.</summary>
    internal void Accept(Connection connection) => Accept(connection, null);

    /// <param name="entryOf">Returns the entry for a database, at an address that entries have of their own; null where
    /// clients ask for entries by name.</param>
    /// <inheritdoc cref="Accept(Connection)"/>
    internal void Accept(Connection connection, Func<string, string?>? entryOf)
    {
        if (IsSuspended || (!Draining.IsEmpty && Draining.HoldsNew(connection.LocalEndPoint)))
        {
            _held[connection.Reactor.Index].Add((connection, entryOf));
            return;
        }

        ClientSession session = new(this, connection);
        Interlocked.Increment(ref _clients);
        _sets[connection.Reactor.Index].Add(session);
        if (SendingAwayOf(session) is { } request)
            session.Stop(request);
        _ = session.RunAsync(entryOf);
    }

    /// <summary>
    /// Creates the session of a client that another process accepted; <paramref name="age"/> is the time since then. On
    /// its reactor.
    /// </summary>
    internal ClientSession Adopt(Connection connection, TimeSpan age)
    {
        Interlocked.Increment(ref _clients);
        ClientSession session = new(this, connection)
        {
            ConnectedAt = connection.Reactor.Now - connection.Reactor.ToTicks(age),
        };
        _sets[connection.Reactor.Index].Add(session);
        return session;
    }

    /// <summary>Wakes the sessions that can be handed over to <see cref="Departure"/>.</summary>
    internal void CallForDeparture()
    {
        foreach (var (reactor, set) in Reactors.Zip(_sets))
        {
            reactor.Post(() =>
                set.Each(session =>
                {
                    if (session.IsReadyToLeave)
                        session.Signal.Set();
                })
            );
        }
    }

    /// <summary>Removes a session that has ended. On its reactor.</summary>
    internal void Left(ClientSession session)
    {
        _sets[session.Reactor.Index].Remove(session);
        Interlocked.Decrement(ref _clients);
    }

    /// <summary>Reads a value from every session, on the session's own reactor.</summary>
    internal async Task<List<T>> CollectAsync<T>(Func<ClientSession, T> read)
    {
        List<T> all = [];
        foreach (var (reactor, set) in Reactors.Zip(_sets))
        {
            TaskCompletionSource<List<T>> done = new(TaskCreationOptions.RunContinuationsAsynchronously);
            reactor.Post(() =>
            {
                try
                {
                    done.SetResult([.. set.Sessions.Select(read)]);
                }
                catch (Exception exception)
                {
                    // The error is the caller's, not the reactor's.
                    done.SetException(exception);
                }
            });
            all.AddRange(await done.Task);
        }

        return all;
    }

    /// <summary>Applies changed time limits to connected clients.</summary>
    internal void ChangeLimits()
    {
        foreach (var (reactor, set) in Reactors.Zip(_sets))
        {
            reactor.Post(() => set.Each(LimitChange.Apply));
        }
    }

    /// <summary>Ends the sessions that <paramref name="which"/> selects.</summary>
    internal void Stop(StopRequest request, Func<ClientSession, bool> which)
    {
        foreach (var (reactor, set) in Reactors.Zip(_sets))
        {
            reactor.Post(() =>
                set.Each(session =>
                {
                    if (which(session))
                        session.Stop(request);
                })
            );
        }
    }
}
