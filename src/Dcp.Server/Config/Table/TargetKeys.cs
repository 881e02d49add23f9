using static Dcp.Server.Config.Table.KeysOf<Dcp.Server.Config.TargetEntry>;

namespace Dcp.Server.Config.Table;

/// <summary>
/// The keys of a <c>server</c> of a frontend, behind its address; <c>default_server</c> takes the same.
/// </summary>
internal static class TargetKeys
{
    public static IReadOnlyList<Key<TargetEntry>> All { get; } =
    [
        Key(
            "weight",
            new IntegerKind(0, TargetEntry.MostWeight),
            (t, v) => t with { Weight = v },
            "Its share, compared with the others' (1); 0 gets no new connections."
        ),
        Key("backup", new FlagKind(), (t, v) => t with { Backup = v }, "Used only when no other is up."),
        Key(
            "maxconn",
            Kinds.Count,
            (t, v) => t with { MaxConn = v },
            "The most connections at a time; more wait. 0 is unlimited."
        ),
        Key(
            "slowstart",
            Kinds.Seconds,
            (t, v) => t with { SlowStart = v },
            "Time in which a server that came back gets its full share."
        ),
        Key(
            "on_marked_down",
            new FlagKind("shutdown-sessions"),
            (t, v) => t with { CutsWhenDown = v },
            "Closes the connections of a server that is found down."
        ),
        Key(
            "send_proxy",
            new FlagKind(),
            (t, v) => t with { SendProxy = v ? ProxyProtocol.V1 : ProxyProtocol.None },
            "Begins each connection with a PROXY header of version 1."
        ),
        Key(
            "send_proxy_v2",
            new FlagKind(),
            (t, v) => t with { SendProxy = v ? ProxyProtocol.V2 : ProxyProtocol.None },
            "Begins each connection with a PROXY header of version 2."
        ),
        Key(
            "check_send_proxy",
            new FlagKind(),
            (t, v) => t with { CheckSendsProxy = v },
            "Checks send a PROXY header even to a port of their own; version 1 unless `send_proxy_v2` is set."
        ),
        Key(
            "disabled",
            new FlagKind(),
            (t, v) => t with { Disabled = v },
            "Out of service until the console says `ready`."
        ),
        .. CheckKeys.For<TargetEntry>(target => target.Check, (target, check) => target with { Check = check }),
    ];
}
