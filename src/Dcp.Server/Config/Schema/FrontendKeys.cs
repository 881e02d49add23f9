using static Dcp.Server.Config.Schema.KeyFactory<Dcp.Server.Config.FrontendConfig>;

namespace Dcp.Server.Config.Schema;

/// <summary>The settings of a [frontend NAME], except its servers.</summary>
internal static class FrontendKeys
{
    internal const string Bind = "bind";

    public static IReadOnlyList<Key<FrontendConfig>> All { get; } =
    [
        Key(
            Bind,
            ValueKinds.Binds,
            (f, v) => f with { Binds = [.. f.Binds, .. v] },
            "Addresses to listen on. May be repeated."
        ),
        Key(
            "balance",
            ValueKinds.Balance,
            (f, v) => f with { Balance = v },
            "Load balancing algorithm. Default: roundrobin."
        ),
        Key(
            "maxconn",
            ValueKinds.Count,
            (f, v) => f with { MaxConn = v },
            "Maximum concurrent clients; others wait. 0 means half the open file limit."
        ),
        Key(
            "retries",
            new IntegerKind(0, 100),
            (f, v) => f with { Retries = v },
            "Retries after a failed connection attempt. Default: 3."
        ),
        Key(
            "timeout_connect",
            ValueKinds.Seconds,
            (f, v) => f with { ConnectTimeout = v },
            "Timeout for connecting to a server; 0 disables it. Default: 5s."
        ),
        Key(
            "timeout_client",
            ValueKinds.Seconds,
            (f, v) => f with { ClientTimeout = v },
            "Inactivity timeout on the client side; 0 disables it. If timeout_server is longer, a running query still gets its response."
        ),
        Key(
            "timeout_server",
            ValueKinds.Seconds,
            (f, v) => f with { ServerTimeout = v },
            "Inactivity timeout on the server side, which closes both sides; 0 disables it."
        ),
        Key(
            "timeout_queue",
            ValueKinds.Seconds,
            (f, v) => f with { QueueTimeout = v },
            "How long a client may wait for a server. Default: timeout_connect."
        ),
        Key(
            "timeout_tunnel",
            ValueKinds.Seconds,
            (f, v) => f with { TunnelTimeout = v },
            "Overrides timeout_client and timeout_server once both sides are connected. 0 turns both off."
        ),
        Key(
            "accept_proxy",
            ValueKinds.Boolean,
            (f, v) => f with { AcceptProxy = v },
            "Requires a PROXY protocol header (v1 or v2) from clients."
        ),
        Key(
            "tcpka",
            ValueKinds.Boolean,
            (f, v) => f with { TcpKeepAlive = v },
            "TCP keepalives on both sides. Default: on."
        ),
        Key(
            "backlog",
            new IntegerKind(1, 65_535),
            (f, v) => f with { Backlog = v },
            "Length of the kernel's accept queue. Default: 1024."
        ),
        Key(
            "allbackups",
            ValueKinds.Boolean,
            (f, v) => f with { UsesAllBackups = v },
            "Uses all backup servers, not just the first, when the others are down."
        ),
        Key(
            "log",
            ValueKinds.Boolean,
            (f, v) => f with { LogsConnections = v },
            "Logs each connection in HAProxy's tcplog format. Default: on."
        ),
    ];
}
