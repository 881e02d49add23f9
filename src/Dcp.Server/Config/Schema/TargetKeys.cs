using static Dcp.Server.Config.Schema.KeyFactory<Dcp.Server.Config.TargetEntry>;

namespace Dcp.Server.Config.Schema;

/// <summary>
/// The keys of a <c>server</c> of a frontend, behind its address; <c>default_server</c> takes the same.
/// </summary>
internal static class TargetKeys
{
    public static IReadOnlyList<Key<TargetEntry>> All { get; } =
    [
        Key(
            "weight",
            new IntegerKind(0, TargetEntry.MaxWeight),
            (t, v) => t with { Weight = v },
            "Relative share of connections; 0 gets no new ones. Default: 1."
        ),
        Key("backup", new FlagKind(), (t, v) => t with { IsBackup = v }, "Used only when all other servers are down."),
        Key(
            "maxconn",
            ValueKinds.Count,
            (t, v) => t with { MaxConn = v },
            "Maximum concurrent connections; others wait. 0 means unlimited."
        ),
        Key(
            "slowstart",
            ValueKinds.Seconds,
            (t, v) => t with { SlowStart = v },
            "Time for a recovered server to ramp up to its full share."
        ),
        Key(
            "on_marked_down",
            new FlagKind("shutdown-sessions"),
            (t, v) => t with { ClosesConnectionsWhenDown = v },
            "Closes the server's connections when it is marked down."
        ),
        Key(
            "send_proxy",
            new FlagKind(),
            (t, v) => t with { SendProxy = v ? ProxyProtocol.V1 : ProxyProtocol.None },
            "Sends a PROXY protocol v1 header."
        ),
        Key(
            "send_proxy_v2",
            new FlagKind(),
            (t, v) => t with { SendProxy = v ? ProxyProtocol.V2 : ProxyProtocol.None },
            "Sends a PROXY protocol v2 header."
        ),
        Key(
            "check_send_proxy",
            new FlagKind(),
            (t, v) => t with { CheckSendsProxy = v },
            "Sends a PROXY header with health checks, even on a separate port. Uses v1 unless `send_proxy_v2` is set."
        ),
        Key(
            "disabled",
            new FlagKind(),
            (t, v) => t with { IsDisabled = v },
            "Out of service until set to `ready` in the console."
        ),
        .. CheckKeys.For<TargetEntry>(target => target.Check, (target, check) => target with { Check = check }),
    ];
}
