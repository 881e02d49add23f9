using static Dcp.Server.Config.Schema.KeyFactory<Dcp.Server.Config.PeerConfig>;

namespace Dcp.Server.Config.Schema;

/// <summary>The keys of an entry in [peers].</summary>
internal static class PeerKeys
{
    public static IReadOnlyList<Key<PeerConfig>> All { get; } =
    [
        Key(
            "host",
            new HostsKind(allowsList: false),
            (p, v) => p with { Host = v ?? "" },
            "Host or Unix socket of the peer. Required."
        ),
        Key("port", ValueKinds.Port, (p, v) => p with { Port = v }, "Port of the peer. Default: 6432."),
        Key(
            "pool_size",
            new OptionalKind<int>(ValueKinds.Count),
            (p, v) => p with { PoolSize = v },
            "Maximum concurrent cancel requests to the peer. Default: default_pool_size."
        ),
    ];
}
