using System.Net;
using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Sql;

namespace Dcp.Server.Admin.Shows;

/// <summary>
/// The values of a connection for the console. Read on the connection's reactor, and then usable on any thread.
/// </summary>
internal sealed record SocketRow
{
    private string _replication = ReplicationMode.None.DisplayName;
    private string _user = "";
    private string _database = "";
    private string? _remoteAddress;
    private string _remotePort = "0";
    private string? _localAddress;
    private string _localPort = "0";
    private string _connectTimeText = "";
    private string _requestTimeText = "";
    private TimeSpan _waitTime;
    private long _linkedId;
    private int _processId;
    private string _tlsDescription = "";
    private string _applicationName = "";
    private int _statementCount;
    private int _unreadBytes;
    private long _unsentBytes;

    internal bool IsServer { get; private init; }

    internal long Id { get; private init; }

    /// <summary>The state in SHOW CLIENTS and SHOW SERVERS. SHOW SOCKETS uses <see cref="SocketState"/>.</summary>
    internal string State { get; private init; } = "";

    internal string SocketState { get; private init; } = "";

    internal bool IsLoggingIn { get; private init; }

    /// <summary>The state that keeps a client on its server; empty if there is none.</summary>
    internal string PinReason { get; private init; } = "";

    internal bool CloseNeeded { get; private init; }

    /// <summary>The connection has data in its buffers.</summary>
    internal bool HasBufferedData => _unreadBytes > 0 || _unsentBytes > 0;

    /// <summary>The order of rows: by pool name, and within a pool clients before servers.</summary>
    internal (string Database, string User, bool IsServer, long Id) SortKey => (_database, _user, IsServer, Id);

    /// <summary>On the session's reactor.</summary>
    internal static SocketRow From(ClientSession session)
    {
        var connection = session.Connection;
        var state = session.State switch
        {
            ClientState.Login => "login",
            ClientState.Waiting => "waiting",
            _ => "active",
        };
        SocketRow row = new()
        {
            Id = session.Id,
            IsLoggingIn = session.State == ClientState.Login,
            State =
                session.State == ClientState.Idle || (session.Lease.Server is null && state == "active")
                    ? "idle"
                    : state,
            SocketState = $"cl_{state}",
            _replication = session.Identity.Replication.DisplayName,
            _user = session.UserName,
            _database = session.DatabaseName,
            _waitTime =
                session.State == ClientState.Waiting
                    ? session.Reactor.Elapsed(session.Waiter.WaitingSince, session.Reactor.Now)
                    : TimeSpan.Zero,
            _linkedId = session.Lease.Server?.Id ?? 0,
            _processId = connection.PeerProcessId ?? 0,
            _tlsDescription = session.Identity.TlsDescription,
            _applicationName = session.Parameters["application_name"]
                ?? GetStartupParameter(session, "application_name"),
            _statementCount = session.Statements?.ClientStatements.Count ?? 0,
            PinReason = session.StateTracker is { WaitsForLock: true, IsPinned: false }
                ? "waits for an advisory lock"
                : StateMessages.Describe(session.StateTracker?.Pins ?? StateEffects.None),
        };
        row.ReadConnection(
            connection,
            session.Reactor,
            session.ConnectedAt,
            session.RequestedAt,
            session.Host.Settings.ListenPort
        );
        return row;
    }

    /// <summary>On the server's reactor.</summary>
    internal static SocketRow From(ServerConnection server)
    {
        var state = server.State switch
        {
            ServerState.New => "new",
            _ when server.Kind == ServerKind.Listening => "listening",
            ServerState.Idle when server.Pool.NeedsCheck(server) => "used",
            ServerState.Idle => "idle",
            ServerState.Tested => "tested",
            ServerState.BeingCanceled => "being_canceled",
            _ => "active",
        };
        SocketRow row = new()
        {
            IsServer = true,
            Id = server.Id,
            State = state == "active" && server.LinkedClientId == 0 ? "idle" : state,
            SocketState = server.State == ServerState.New ? "sv_login" : $"sv_{state}",
            CloseNeeded = server.CloseReason is not null,
            _replication = ReplicationMode.FromStartup(server.DedicatedStartupParameters).DisplayName,
            _user = server.Pool.User.Name,
            _database = server.Pool.Database.Name,
            _linkedId = server.LinkedClientId,
            _processId = server.Connection?.PeerProcessId ?? server.ProcessId,
            _tlsDescription = server.TlsDescription,
            _applicationName = server.Parameters["application_name"] ?? "",
            _statementCount = server.Statements.Count,
        };
        row.ReadConnection(
            server.Connection,
            server.Reactor,
            server.ConnectedAt,
            server.RequestedAt,
            server.Target?.Port ?? 0
        );
        return row;
    }

    /// <summary>
    /// The cells of <see cref="SocketColumns.WithBuffers"/>, or of <see cref="SocketColumns.Standard"/>.
    /// </summary>
    internal string?[] GetCells(bool withBuffers)
    {
        string?[] standard =
        [
            IsServer ? "S" : "C",
            _user,
            _database,
            _replication,
            withBuffers ? SocketState : State,
            _remoteAddress,
            _remotePort,
            _localAddress,
            _localPort,
            _connectTimeText,
            _requestTimeText,
            Cell.Seconds(_waitTime),
            Cell.MicrosecondsPart(_waitTime),
            Cell.Format(CloseNeeded),
            FormatPointer(Id),
            FormatPointer(_linkedId),
            Cell.Format(_processId),
            _tlsDescription,
            _applicationName,
            Cell.Format(_statementCount),
            Cell.Int4(Id),
        ];
        if (!withBuffers)
            return standard;
        var unreadBytesText = Cell.Format(_unreadBytes);
        return [.. standard, unreadBytesText, "0", "0", "0", "0", unreadBytesText, Cell.Int4(_unsentBytes)];
    }

    /// <summary>PgBouncer shows memory addresses here. dcp shows the id that is also in the log.</summary>
    private static string FormatPointer(long id) => id == 0 ? "" : $"0x{id:x}";

    private static string GetStartupParameter(ClientSession session, string name)
    {
        foreach (var item in session.Identity.StartupParameters)
        {
            if (item.Key.Equals(name, StringComparison.OrdinalIgnoreCase))
                return item.Value;
        }

        return "";
    }

    private void ReadConnection(
        Connection? connection,
        Reactor reactor,
        long connectedAt,
        long requestedAt,
        int unixPort
    )
    {
        (_remoteAddress, _remotePort) = FormatAddress(connection?.RemoteEndPoint, unixPort);
        (_localAddress, _localPort) = FormatAddress(connection?.LocalEndPoint, unixPort);
        _connectTimeText = FormatTimestamp(reactor, connectedAt);
        _requestTimeText = requestedAt == 0 ? _connectTimeText : FormatTimestamp(reactor, requestedAt);
        _unreadBytes = connection?.Input.Length ?? 0;
        _unsentBytes = connection?.UnsentBytes ?? 0;
    }

    private static (string? Address, string Port) FormatAddress(EndPoint? endPoint, int unixPort) =>
        endPoint switch
        {
            null => (null, "0"),
            IPEndPoint ip => (ip.Address.ToString(), Cell.Format(ip.Port)),
            _ => ("unix", Cell.Format(unixPort)),
        };

    private static string FormatTimestamp(Reactor reactor, long timestamp) =>
        Cell.Format(reactor.Clock.GetUtcNow() - reactor.Clock.GetElapsedTime(timestamp));
}
