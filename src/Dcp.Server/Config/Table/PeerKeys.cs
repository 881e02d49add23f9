using static Dcp.Server.Config.Table.KeysOf<Dcp.Server.Config.PeerConfig>;

namespace Dcp.Server.Config.Table;

/// <summary>The keys of an entry in [peers].</summary>
internal static class PeerKeys
{
    public static IReadOnlyList<Key<PeerConfig>> All { get; } =
    [
        Key(
            "host",
            new HostsKind(list: false),
            (p, v) => p with { Host = v ?? "" },
            "Host or Unix socket of the peer. Required."
        ),
        Key("port", Kinds.Port, (p, v) => p with { Port = v }, "Port of the peer. Default: 6432."),
        Key(
            "pool_size",
            new OptionalKind<int>(Kinds.Count),
            (p, v) => p with { PoolSize = v },
            "Maximum concurrent cancel requests to the peer. Default: default_pool_size."
        ),
    ];
}
