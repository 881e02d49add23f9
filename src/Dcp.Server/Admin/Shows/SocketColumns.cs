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
        "port:int4 = remote port",
        "local_addr = local address",
        "local_port:int4 = local port",
        "connect_time = when the connection was opened",
        "request_time = when the last request began",
        "wait:int4 = client's current wait time, in seconds",
        "wait_us:int4 = microsecond part of the wait time",
        "close_needed:int4 = 1 if the server connection will be closed on release",
        "ptr = connection ID, as logged after C- or S-",
        "link = ptr of the linked connection",
        "remote_pid:int4 = PID of the remote process, if known",
        "tls = version and cipher; empty without TLS",
        "application_name = name set by the application",
        "prepared_statements:int4 = number of prepared statements",
        "id:int4 = connection ID in decimal, for KILL_CLIENT",
    ];

    internal static readonly string[] WithBuffers =
    [
        .. Standard,
        "recv_pos:int4 = bytes received but not yet processed",
        "pkt_pos:int4 = always 0",
        "pkt_remain:int4 = always 0",
        "send_pos:int4 = always 0",
        "send_remain:int4 = always 0",
        "pkt_avail:int4 = same as recv_pos",
        "send_avail:int4 = bytes not yet sent",
    ];
}
