namespace Dcp.Server.Admin.Shows;

/// <summary>The columns of the SHOW commands that list connections.</summary>
internal static class SocketColumns
{
    internal static readonly string[] Standard =
    [
        "type = C for client, S for server",
        "user = user name",
        "database = database entry",
        "replication = none, logical or physical",
        "state = clients: active, waiting, idle; servers: active, idle, used, tested, being_canceled, listening, new",
        "addr = remote address; unix for a Unix socket",
        "port:i = remote port",
        "local_addr = local address",
        "local_port:i = local port",
        "connect_time = when the connection was opened",
        "request_time = when the last request began",
        "wait:i = client's current wait time, in seconds",
        "wait_us:i = microsecond part of the wait time",
        "close_needed:i = 1 if the server connection will be closed on release",
        "ptr = connection ID, as logged after C- or S-",
        "link = ptr of the linked connection",
        "remote_pid:i = PID of the remote process, if known",
        "tls = version and cipher; empty without TLS",
        "application_name = name set by the application",
        "prepared_statements:i = number of prepared statements",
        "id:i = connection ID in decimal, for KILL_CLIENT",
    ];

    internal static readonly string[] WithBuffers =
    [
        .. Standard,
        "recv_pos:i = bytes received but not yet processed",
        "pkt_pos:i = always 0",
        "pkt_remain:i = always 0",
        "send_pos:i = always 0",
        "send_remain:i = always 0",
        "pkt_avail:i = same as recv_pos",
        "send_avail:i = bytes not yet sent",
    ];
}
