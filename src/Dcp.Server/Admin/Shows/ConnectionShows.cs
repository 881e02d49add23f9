using Dcp.Server.Diagnostics;

namespace Dcp.Server.Admin.Shows;

/// <summary>A SHOW command that lists connections. They all begin with the same columns.</summary>
/// <param name="getState">Returns the state in the command's own words.</param>
internal abstract class ConnectionShow(string name, Func<SocketRow, string> getState, Table<SocketRow> lastColumns)
    : Show<SocketRow>(name, [.. CreateFirstColumns(getState), .. lastColumns])
{
    private static Table<SocketRow> CreateFirstColumns(Func<SocketRow, string> getState) =>
        [
            Text("type", "C for client, S for server", s => s.IsServer ? "S" : "C"),
            Text("user", "user name", s => s.User),
            Text("database", "database entry", s => s.Database),
            Text("replication", "none, logical or physical", s => s.Replication),
            Text(
                "state",
                "clients: active, waiting, idle; "
                    + "servers: active, idle, used, tested, being_canceled, listening, abandoned, new",
                getState
            ),
            Text("addr", "remote address; unix for a Unix socket", s => s.Remote.Address),
            Int4("port", "remote port", s => s.Remote.Port),
            Text("local_addr", "local address", s => s.Local.Address),
            Int4("local_port", "local port", s => s.Local.Port),
            Text("connect_time", "when the connection was opened", s => FormatTime(s.ConnectTime)),
            Text("request_time", "when the last request began", s => FormatTime(s.RequestTime ?? s.ConnectTime)),
            Int4("wait", "client's current wait time, in seconds", s => WholeSeconds(s.WaitTime)),
            Int4("wait_us", "microsecond part of the wait time", s => MicrosecondsPart(s.WaitTime)),
            Flag("close_needed", "1 if the server connection will be closed on release", s => s.CloseNeeded),
            Text("ptr", "connection ID, as logged after C- or S-", s => FormatPointer(s.Id)),
            Text("link", "ptr of the linked connection", s => FormatPointer(s.LinkedId)),
            Int4("remote_pid", "PID of the remote process, if known", s => s.ProcessId),
            Text("tls", "version and cipher; empty without TLS", s => s.TlsDescription),
            Text("application_name", "name set by the application", s => s.ApplicationName),
            Int4("prepared_statements", "number of prepared statements", s => s.StatementCount),
            Int4("id", "connection ID in decimal, for KILL_CLIENT", s => s.Id),
        ];

    /// <summary>PgBouncer shows memory addresses here. dcp shows the id that is also in the log.</summary>
    private static string FormatPointer(long id) => id == 0 ? "" : $"0x{id:x}";
}

/// <summary>All clients that have logged in, including those of the console.</summary>
internal sealed class ClientsShow(string name, bool asPgBouncer = false)
    : ConnectionShow(name, s => s.State, asPgBouncer ? [] : [s_pinned])
{
    private static readonly Column<SocketRow> s_pinned = Text(
        "pinned",
        "why the client is pinned to its server connection, if it is",
        s => s.PinReason
    );

    private protected override async ValueTask<IEnumerable<SocketRow>> GetRowsAsync(ConsoleContext context) =>
        await SocketRow.SortAsync(
            context.Reactor,
            (await SocketRow.ReadClientsAsync(context.Host)).Where(row => !row.IsLoggingIn)
        );
}

/// <summary>All servers, including those that are logging in.</summary>
internal sealed class ServersShow() : ConnectionShow("SERVERS", s => s.State, [])
{
    private protected override async ValueTask<IEnumerable<SocketRow>> GetRowsAsync(ConsoleContext context) =>
        await SocketRow.SortAsync(context.Reactor, await SocketRow.ReadServersAsync(context.Host));
}

/// <summary>Clients and servers with the data in their buffers: all, or only those with data.</summary>
internal sealed class SocketsShow(string name, bool onlyActive) : ConnectionShow(name, s => s.SocketState, s_buffers)
{
    private static readonly Table<SocketRow> s_buffers =
    [
        Int4("recv_pos", "bytes received but not yet processed", s => s.UnreadBytes),
        Int4("pkt_pos", "always 0", _ => 0),
        Int4("pkt_remain", "always 0", _ => 0),
        Int4("send_pos", "always 0", _ => 0),
        Int4("send_remain", "always 0", _ => 0),
        Int4("pkt_avail", "same as recv_pos", s => s.UnreadBytes),
        Int4("send_avail", "bytes not yet sent", s => s.UnsentBytes),
    ];

    private protected override async ValueTask<IEnumerable<SocketRow>> GetRowsAsync(ConsoleContext context)
    {
        var clients = await SocketRow.ReadClientsAsync(context.Host);
        var servers = await SocketRow.ReadServersAsync(context.Host);
        var rows = clients.Concat(servers).Where(row => row.UnreadBytes > 0 || row.UnsentBytes > 0 || !onlyActive);
        return await SocketRow.SortAsync(context.Reactor, rows);
    }
}

/// <summary>A client that holds a server, with the database's view of that server if dcp has queried it.</summary>
internal sealed record HolderRow(ServerHolder Holder, Backend? Backend, int? BlockerProcessId)
{
    internal static HolderRow From(ServerHolder holder, PoolDiagnostics diagnostics)
    {
        var activity = diagnostics.GetActivity(holder.Pool);
        var backend = activity?.FindBackend(holder);
        return new HolderRow(holder, backend, backend is null ? null : activity!.FindRootBlocker(backend));
    }
}

/// <summary>The clients that hold a server, sorted by time in their current state, longest first.</summary>
internal sealed class HoldersShow() : Show<HolderRow>("HOLDERS", Table)
{
    internal static readonly Table<HolderRow> Table =
    [
        .. PoolName(h => h.Holder.Pool),
        Int8("id", "client ID, for `KILL_CLIENT`", h => h.Holder.ClientId),
        Text("application_name", "the client's application", h => h.Holder.Application),
        Text("addr", "the client's address", h => h.Holder.Address),
        Text("state", "`running`, `idle in transaction`, `replicating` or `keeps its server` (pinned)", h =>
                h.Holder.UseText
            )
            .Json("activity"),
        Int8("state_ms", "time in this state", h => (long)h.Holder.Duration.TotalMilliseconds),
        Int8("activityMs", h => (long)Math.Round(Math.Max(0, h.Holder.Duration.TotalMilliseconds))).JsonOnly(),
        Text("pinned", "why the client is pinned", h => h.Holder.PinReason).Json(),
        Int4("server_pid", "PID of the backend process", h => h.Holder.ProcessId),
        Int4(
                "blocked_by",
                "PID of the blocking process, if dcp has [queried the "
                    + "database](troubleshooting.md#how-dcp-finds-the-cause)",
                h => h.BlockerProcessId
            )
            .Json("blockedBy", JsonNull.Omit),
        Text("statement", "current or last statement, normalized, if dcp has queried it", h => h.Backend?.Statement)
            .Json(),
    ];

    private protected override async ValueTask<IEnumerable<HolderRow>> GetRowsAsync(ConsoleContext context)
    {
        await context.Control.Diagnostics.WatchAsync();
        return (await ServerHolder.ReadAllAsync(context.Host))
            .OrderBy(holder => holder.Since)
            .Select(holder => HolderRow.From(holder, context.Control.Diagnostics));
    }
}
