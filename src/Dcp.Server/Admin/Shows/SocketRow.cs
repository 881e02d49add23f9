using System.Net;
using Dcp.Net;
using Dcp.Server.Diagnostics;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Sql;

namespace Dcp.Server.Admin.Shows;

/// <summary>
/// The values of a connection for the console. Read on the connection's reactor, and then usable on any thread.
/// </summary>
internal sealed class SocketRow(
    Connection? connection,
    Reactor reactor,
    long connectedAt,
    long requestedAt,
    int unixPort
)
{
    private readonly (EndPoint? Local, EndPoint? Remote) _endPoints = connection?.PeekEndPoints() ?? default;

    internal (string? Address, int Port) Remote => Describe(_endPoints.Remote, unixPort);

    internal (string? Address, int Port) Local => Describe(_endPoints.Local, unixPort);

    internal DateTimeOffset ConnectTime { get; } = ToTime(reactor, connectedAt);

    /// <summary>Null before the first request.</summary>
    internal DateTimeOffset? RequestTime { get; } = requestedAt == 0 ? null : ToTime(reactor, requestedAt);

    internal int UnreadBytes { get; } = connection?.Input.Length ?? 0;

    internal long UnsentBytes { get; } = connection?.UnsentBytes ?? 0;

    internal bool IsServer { get; private init; }

    internal long Id { get; private init; }

    /// <summary>The state in SHOW CLIENTS and SHOW SERVERS. SHOW SOCKETS uses <see cref="SocketState"/>.</summary>
    internal string State { get; private init; } = "";

    internal string SocketState { get; private init; } = "";

    internal bool IsLoggingIn { get; private init; }

    /// <summary>The state that keeps a client on its server; empty if there is none.</summary>
    internal string PinReason { get; private init; } = "";

    internal bool CloseNeeded { get; private init; }

    internal string User { get; private init; } = "";

    internal string Database { get; private init; } = "";

    internal string Replication { get; private init; } = "";

    internal TimeSpan WaitTime { get; private init; }

    internal long LinkedId { get; private init; }

    internal int ProcessId { get; private init; }

    internal string TlsDescription { get; private init; } = "";

    internal string ApplicationName { get; private init; } = "";

    internal int StatementCount { get; private init; }

    /// <summary>
    /// Sorts rows on another thread: by pool name, and within a pool clients before servers. Clients in login belong to
    /// no pool, and come last.
    /// </summary>
    internal static Task<List<SocketRow>> SortAsync(Reactor reactor, IEnumerable<SocketRow> rows) =>
        reactor.OffloadAsync(() =>
        {
            List<SocketRow> sorted = [.. rows];
            sorted.Sort(Compare);
            return sorted;
        });

    private static int Compare(SocketRow first, SocketRow second) =>
        first.IsLoggingIn != second.IsLoggingIn ? first.IsLoggingIn.CompareTo(second.IsLoggingIn)
        : first.Database != second.Database ? string.CompareOrdinal(first.Database, second.Database)
        : first.User != second.User ? string.CompareOrdinal(first.User, second.User)
        : (first.IsServer, first.Id).CompareTo((second.IsServer, second.Id));

    /// <summary>On the session's reactor.</summary>
    private static SocketRow From(ClientSession session)
    {
        var connection = session.Connection;
        var (state, socketState) = session.State switch
        {
            ClientState.Login => ("login", "cl_login"),
            ClientState.Waiting => ("waiting", "cl_waiting"),
            _ => ("active", "cl_active"),
        };
        var unixPort = session.Host.Settings.ListenPort;
        // Trackers are created on first use. One for each idle client would lengthen the next garbage collections.
        var tracker = session.Lease.Server is null ? null : session.StateTracker;
        return new SocketRow(connection, session.Reactor, session.ConnectedAt, session.RequestedAt, unixPort)
        {
            Id = session.Id,
            IsLoggingIn = session.State == ClientState.Login,
            State =
                session.State == ClientState.Idle || (session.Lease.Server is null && state == "active")
                    ? "idle"
                    : state,
            SocketState = socketState,
            Replication = session.Identity.Replication.DisplayName,
            User = session.UserName,
            Database = session.DatabaseName,
            WaitTime =
                session.State == ClientState.Waiting
                    ? session.Reactor.Elapsed(session.Waiter.WaitingSince, session.Reactor.Now)
                    : TimeSpan.Zero,
            LinkedId = session.Lease.Server?.Id ?? 0,
            ProcessId = connection.PeerProcessId ?? 0,
            TlsDescription = session.Identity.TlsDescription,
            ApplicationName = ServerHolder.GetApplication(session),
            StatementCount = session.ActiveStatements?.ClientStatements.Count ?? 0,
            PinReason = tracker is { WaitsForLock: true, IsPinned: false }
                ? "waits for an advisory lock"
                : StateKinds.Describe(tracker?.Pins ?? StateEffects.None),
        };
    }

    /// <summary>On the server's reactor.</summary>
    private static SocketRow From(ServerConnection server)
    {
        var state = server.State switch
        {
            ServerState.New => "new",
            ServerState.Closed => "abandoned",
            _ when server.Kind == ServerKind.Listening => "listening",
            ServerState.Idle when server.Pool.NeedsCheck(server) => "used",
            ServerState.Idle => "idle",
            ServerState.Tested => "tested",
            ServerState.BeingCanceled => "being_canceled",
            _ => "active",
        };
        var unixPort = server.Target?.Port ?? 0;
        return new SocketRow(server.Connection, server.Reactor, server.ConnectedAt, server.RequestedAt, unixPort)
        {
            IsServer = true,
            Id = server.Id,
            State = state == "active" && server.LinkedClientId == 0 ? "idle" : state,
            SocketState = server.State == ServerState.New ? "sv_login" : $"sv_{state}",
            CloseNeeded = server.CloseReason is not null,
            Replication = ReplicationMode.FromStartup(server.DedicatedStartupParameters).DisplayName,
            User = server.Pool.User.Name,
            Database = server.Pool.Database.Name,
            LinkedId = server.LinkedClientId,
            ProcessId = server.Connection?.PeerProcessId ?? server.ProcessId,
            TlsDescription = server.TlsDescription,
            ApplicationName = server.Parameters["application_name"] ?? "",
            StatementCount = server.Statements.Count,
        };
    }

    internal static Task<List<SocketRow>> ReadClientsAsync(SessionHost host) => host.CollectAsync(From);

    /// <summary>Reads all servers. A server that keeps moving between reactors may be missing.</summary>
    internal static async Task<IEnumerable<SocketRow>> ReadServersAsync(SessionHost host)
    {
        var unreadServers = host
            .Pools.All.Select(pool => pool.Snapshot())
            .SelectMany(pool => pool.Servers.Concat(pool.ListeningServers).Concat(pool.DetachedServers))
            .Distinct()
            .ToList();
        List<SocketRow> rows = [];
        for (var pass = 0; pass < 2 && unreadServers.Count > 0; pass++)
        {
            foreach (var reactor in host.Reactors)
            {
                var slices = unreadServers.Chunk(SessionSet.SliceLength);
                unreadServers = [];
                foreach (var servers in slices)
                {
                    var (readRows, others) = await ReactorCall.RunAsync(reactor, () => Read(servers));
                    rows.AddRange(readRows);
                    unreadServers.AddRange(others);
                }
            }
        }

        return rows;
    }

    private static (List<SocketRow> Read, List<ServerConnection> Others) Read(ServerConnection[] servers)
    {
        List<SocketRow> readRows = [];
        List<ServerConnection> onOtherReactors = [];
        foreach (var server in servers)
        {
            if (!(server.Connection?.IsOnCurrentReactor ?? server.Reactor.IsCurrent))
                onOtherReactors.Add(server);
            else if (server.State != ServerState.Closed || server.Connection is { IsClosed: false })
                readRows.Add(From(server));
        }

        return (readRows, onOtherReactors);
    }

    /// <summary>Splits an end point into address and port. A Unix socket has the port from its file's name.</summary>
    private static (string? Address, int Port) Describe(EndPoint? endPoint, int unixPort) =>
        endPoint switch
        {
            null => (null, 0),
            IPEndPoint ip => (ip.Address.ToString(), ip.Port),
            _ => ("unix", unixPort),
        };

    private static DateTimeOffset ToTime(Reactor reactor, long timestamp) =>
        reactor.Clock.GetUtcNow() - reactor.Clock.GetElapsedTime(timestamp);
}
