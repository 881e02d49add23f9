using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Listen;
using Dcp.Server.Metrics;
using Dcp.Server.Pools;
using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>
/// One client, from accept to close. It lives on one reactor, where all members must be used, except <see cref="Stop"/>
/// and those that the console reads. The stages of its life are in files of their own: <see cref="Startup"/>,
/// <see cref="Authenticate"/>, <see cref="Welcome"/> and <see cref="Serve"/>. This type holds what they share, and ends
/// the session in one place.
/// </summary>
internal sealed partial class ClientSession : IDisposable
{
    /// <summary>Longest message that PostgreSQL accepts, in bytes.</summary>
    private const int LongestMessage = 0x3FFFFFFF - 1;

    private StopRequest? _stop;
    private bool _isTold;
    private StateWatch? _state;
    private Gearbox? _gears;
    private Rerun? _rerun;
    private Counters? _counters;

    /// <summary>A copy of the reference, because a static one is in a cache line of its own.</summary>
    private readonly ChannelSet _noChannels = ChannelSet.Empty;

    internal ClientSession(SessionHost host, Connection connection)
    {
        Host = host;
        Connection = connection;
        Signal = new Signal(connection.Reactor);
        Waiter = new Waiter(Signal) { InLogin = true };
        Lease = new Lease(this);
        Id = host.Pools.ConnectionIds.Next();
        ConnectedAt = RequestedAt = Reactor.Now;
        ToClient = new ServerRelay(this);
        ToServer = new ClientRelay(Math.Min(host.Settings.MaxPacketSize, LongestMessage), host.Settings.DisablePqExec);
    }

    internal long Id { get; }

    internal SessionHost Host { get; }

    /// <summary>The network connection. With TLS, the encrypted one.</summary>
    internal Connection Connection { get; set; }

    internal Reactor Reactor => Signal.Reactor;

    /// <summary>The signal that wakes the session, whatever it waits for.</summary>
    internal Signal Signal { get; }

    internal Waiter Waiter { get; }

    internal ClientState State { get; set; }

    internal ClientIdentity Identity { get; set; } = new();

    internal string DatabaseName => Identity.Database;

    internal string UserName => Identity.User;

    internal Membership Membership
    {
        get;
        set
        {
            field = value;
            _counters = value.Pool?.CountersByReactor[Reactor.Index];
        }
    } = Membership.None;

    internal Pool? Pool => Membership.Pool;

    /// <summary>
    /// Chooses between the primary and a standby for each request; null if the client does not use standbys.
    /// </summary>
    internal ReadRoute? Reads { get; set; }

    /// <summary>The pool that its present server is from, or the next one.</summary>
    internal Pool ServerPool => Reads?.Pool ?? Pool!;

    internal PoolMode Mode => Membership.Mode;

    internal PoolerSettings? Settings => Membership.Settings;

    /// <summary>The client's place under the connection limits; null before it has logged in.</summary>
    internal ClientPlace? Place { get; set; }

    /// <summary>The client's time with a server, if it has one.</summary>
    internal Lease Lease { get; }

    /// <summary>The client could be disconnected now without interrupting a transaction.</summary>
    internal bool HoldsNothing =>
        State == ClientState.Active
            ? !Lease.IsInExchange && KeepsServer && Lease.Server is { Replies.IsInSync: true }
            : !IsBetweenHosts;

    /// <summary>
    /// The client is in a transaction that moves from one host to another, and has no server in it at the moment.
    /// </summary>
    internal bool IsBetweenHosts => Reads is { Moved: not null };

    /// <summary>There may be a reason to disconnect the client before its next transaction.</summary>
    internal bool MayBeSentAway => !Host.Draining.IsEmpty || ToClient.IsMisled;

    /// <summary>
    /// dcp knows which settings the client has set and reset, because its server is its own or its session state is
    /// followed.
    /// </summary>
    internal bool KnowsState => Mode == PoolMode.Session || Membership.State != TransactionState.Ignore;

    /// <summary>The client keeps its server after a transaction.</summary>
    internal bool KeepsServer => Mode == PoolMode.Session || FollowedState is { IsPinned: true };

    /// <summary>
    /// Another process could take over the client now: no data is in transit, and no server runs anything for it. A
    /// request that has just arrived whole does not matter, but part of one does.
    /// </summary>
    internal bool IsReadyToLeave
    {
        get
        {
            if (
                _stop is not null
                || Lease.IsInExchange
                || !Host.Pools.CanDepart(Connection)
                || Connection.Unsent > 0
                || Connection.Error != default
                || !ToServer.IsBetweenMessages
                || StartupValues is { AreLost: true }
                || !Channels.IsEmpty
                || Moving is not null
                || IsBetweenHosts
            )
                return false;
            return State switch
            {
                ClientState.Idle => true,
                ClientState.Waiting => Waiter is { Server: null, Assigned: false, Failure: null },
                ClientState.Active => Mode == PoolMode.Session && Lease.Server is { IsReadyToLeave: true },
                _ => false,
            };
        }
    }

    /// <summary>
    /// All data from and to the client has been passed on. Clients in login and the console's clients do not count, and
    /// are always quiet.
    /// </summary>
    internal bool IsQuiet =>
        State is ClientState.Login
        || IsConsole
        || (
            Connection.Unsent == 0
            && ToServer.IsBetweenMessages
            && ToClient.MayInsert
            && Lease.Server?.Connection?.Unsent is null or 0
        );

    /// <summary>All input of the client has been dealt with.</summary>
    internal bool HasNoInput => Connection.Input.IsEmpty && ToServer.IsBetweenMessages;

    /// <summary>
    /// The settings that the client has chosen, at its login or since. Only these are restored on its next server.
    /// </summary>
    internal ParameterValues Overrides { get; set; } = ParameterValues.Empty;

    /// <summary>The values that the client was last told, whether it chose them or not.</summary>
    internal ParameterValues Reported { get; set; } = ParameterValues.Empty;

    /// <summary>All values that dcp knows of the client's session.</summary>
    internal ParameterValues Parameters => Overrides.WithAll(Reported);

    /// <summary>The custom settings that the client has used, as bits of <see cref="CustomNames.BitOf"/>.</summary>
    internal ulong DefinedNames { get; set; }

    /// <summary>The <see cref="LogicalClock"/> when the client chose its role; 0 if it has none.</summary>
    internal long RoleChosenAt { get; set; }

    internal LoginValues AtLogin
    {
        get;
        set
        {
            field = value;
            StartupValues = value.Overrides.Count == 0 ? null : new StartupValues(value.Overrides, KnowsState);
        }
    } = LoginValues.None;

    /// <summary>The statements that the client has prepared by SQL, on whichever server.</summary>
    internal PreparedTexts Prepared { get; set; } = PreparedTexts.Empty;

    /// <summary>
    /// The client's subscription to channels that it listens to without a server of its own; null before its first
    /// LISTEN.
    /// </summary>
    internal Subscription? Subscription { get; set; }

    /// <summary>The channels of <see cref="Subscription"/>.</summary>
    internal ChannelSet Channels => Subscription is { } subscription ? subscription.Channels : _noChannels;

    internal ClientRelay ToServer;

    /// <summary>
    /// The client's prepared statements; null before its first request, and if they are not followed.
    /// </summary>
    internal StatementRelay? Statements { get; private set; }

    /// <summary>
    /// The same; null until the client has prepared a statement, or changed a setting within a transaction.
    /// </summary>
    internal StatementRelay? UsedStatements { get; set; }

    /// <summary>
    /// The client's prepared statements, if they are followed: not in session pooling, and not with
    /// max_prepared_statements = 0.
    /// </summary>
    internal StatementRelay? FollowedStatements =>
        Mode == PoolMode.Session || Host.Settings.MaxPreparedStatements == 0
            ? null
            : Statements ??= new StatementRelay(this);

    /// <summary>The state that the client leaves in its session; null if it is not followed.</summary>
    internal StateWatch? FollowedState => _state ?? FollowState();

    /// <summary>
    /// A feature waits for the client's next request, whatever that is. If none does, a plain query is relayed without
    /// asking any. A new feature of this kind adds its question here.
    /// </summary>
    internal bool AwaitsRequest =>
        Subscription is not null
        || StartupValues is { AreLost: true } or { HasPendingReset: true }
        || UsedStatements is { Loans.View: not StatementViewState.Closed }
        || (Lease.IsUntried && Pool!.Settings.RunsUnbegun)
        || Recording is not null
        || Pool!.RunsAgain;

    /// <summary>Chooses the gear for each request.</summary>
    internal Gearbox Gears => _gears ??= new Gearbox(this);

    /// <summary>The parameters from the client's startup packet; null if there were none.</summary>
    internal StartupValues? StartupValues { get; private set; }

    /// <summary>Runs requests again; null before the first one that may need it.</summary>
    internal Rerun? Rerun => _rerun;

    /// <summary>Creates <see cref="Rerun"/> if needed.</summary>
    internal Rerun MakeRerun() => _rerun ??= new Rerun(this);

    /// <summary>The client's whole session, on its way to the next server; null if a server has it.</summary>
    internal SessionMove? Moving { get; set; }

    /// <summary>A server that is to be closed, but whose session cannot be moved.</summary>
    internal ServerConnection? UnmovableServer { get; set; }

    /// <summary>
    /// <see cref="Rerun"/> while it has all requests of the present transaction, which may run again; otherwise null.
    /// </summary>
    internal Rerun? Recording { get; set; }

    internal ServerRelay ToClient { get; }

    /// <summary>The client's key for cancel requests; its value is 0 before one is issued.</summary>
    internal CancelKey CancelKey
    {
        get;
        set
        {
            field = value;
            ToClient.ClientId = (int)(value.Value >> 32);
        }
    } = CancelKey.None;

    /// <summary>The time of the connection, as a timestamp of the reactor's clock.</summary>
    internal long ConnectedAt { get; init; }

    internal long RequestedAt { get; set; }

    /// <summary>The counters of the session's pool on this reactor.</summary>
    internal Counters Counters => _counters!;

    /// <summary>The client's present activity, which may have a <see cref="TimeLimit"/>, and its beginning.</summary>
    internal Activity Activity { get; private set; }

    internal long ActiveSince { get; private set; }

    /// <summary>The session has been asked to end.</summary>
    internal bool IsStopped => _stop is not null;

    /// <summary>The reason why the session ends. Only the first one is kept.</summary>
    internal string? CloseReason { get; private set; }

    /// <summary><c>C-0x2a: db/user@1.2.3.4:5678</c>, as PgBouncer names a client in its log.</summary>
    internal string LogName
    {
        get
        {
            var from = Addresses.Text(Connection.RemoteEndPoint, Connection.PeerProcessId, Host.Settings.ListenPort);
            return $"C-0x{Id:x}: {DatabaseName}/{UserName}@{from}";
        }
    }

    /// <summary>Runs the session from startup to the end.</summary>
    /// <param name="entryOf">Returns the entry for a database, at an address that entries have of their own; null where
    /// clients ask for entries by name.</param>
    internal async Task RunAsync(Func<string, string?>? entryOf)
    {
        Connection.Owner = Signal;
        Begin(Activity.Login);
        var isWelcome = false;
        try
        {
            if (await Startup.RunAsync(this, entryOf) && await Authenticate.RunAsync(this))
            {
                if (IsConsole)
                    await Host.Console.RunAsync(this);
                else if (Identity.Replication.IsWanted)
                    await Replicate.RunAsync(this);
                else
                    isWelcome = await Welcome.RunAsync(this);
            }
        }
        catch (Exception exception)
        {
            FailInternally(exception);
        }

        if (isWelcome && Host.Log.IsVerbose)
            Host.Log.ClientLoggedIn(LogName, (long)Reactor.Elapsed(ConnectedAt, Reactor.Now).TotalMilliseconds);
        if (isWelcome)
            Serve.Begin(this);
        else
            End();
    }

    /// <summary>Continues a session that began in another process.</summary>
    /// <param name="learns">The client's parameters are not known yet, unless it has a server.</param>
    internal void Resume(ServerConnection? server, bool learns)
    {
        Connection.Owner = Signal;
        if (server is { Startup: not null })
        {
            _ = Replicate.ResumeAsync(this, server);
            return;
        }

        if (server is not null)
            Serve.BeginWith(this, server);
        if (learns && server is null)
            _ = Welcome.ResumeAsync(this);
        else
            Serve.Begin(this);
    }

    internal bool IsConsole => Identity.IsConsole;

    /// <summary>
    /// Called when a cancel request arrives, for a waiting console command or a <see cref="Prelude"/>.
    /// </summary>
    internal Action? Canceled { get; set; }

    /// <summary>Notes that the client has used a setting. A custom one stays defined for it from then on.</summary>
    internal void Uses(string setting)
    {
        if (SettingNames.IsCustom(setting))
            DefinedNames |= Pool!.Database.Effects.Custom.BitOf(setting);
    }

    /// <summary>Notes what the client does from now on, for its time limit.</summary>
    internal void Begin(Activity activity) => (Activity, ActiveSince) = (activity, Reactor.Now);

    /// <summary>Waits for the next event. False if the session has ended; the reason is then set.</summary>
    internal async ValueTask<bool> PauseAsync()
    {
        await Signal.WaitAsync();
        return !IsOver();
    }

    /// <summary>The session was stopped, or the client has disconnected. Sets the reason.</summary>
    internal bool IsOver()
    {
        if (_stop is { } stop)
        {
            if (stop.Error is { } error)
                Fail(error);
            CloseReason ??= stop.Reason;
            return true;
        }

        if (Connection.IsAlive || (Connection.InputEnded && !Connection.Input.IsEmpty && State == ClientState.Login))
            return false;
        CloseReason ??= Connection.InputEnded ? "client unexpected eof" : "client connection lost";
        return true;
    }

    private StateWatch? FollowState() =>
        Mode == PoolMode.Session || Membership.State == TransactionState.Ignore
            ? null
            : _state = new StateWatch(this, Membership.State);
}
