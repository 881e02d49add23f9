using Dcp.Server.Config.Schema;

namespace Dcp.Server.Config;

public sealed partial record PoolerSettings
{
    /// <summary>Empty if the process has no peers by DNS.</summary>
    public string PeerDnsName { get; init; } = "";

    public int PeerPort { get; init; }
    public SigningKey? PeerKey { get; init; }
    public bool PeerDivideLimit { get; init; }
}

/// <summary>Settings for dcp instances that find each other by one DNS name.</summary>
internal static class PeerSettings
{
    public static IEnumerable<Setting> All { get; } =
    [
        new TypedSetting<string?>(
            "peer_dns_name =",
            new ParsedKind<string?>("a host name", text =>
                text.Length == 0 || Uri.CheckHostName(text) == UriHostNameType.Dns ? text : null
            ),
            s => s.PeerDnsName,
            (s, v) => s with { PeerDnsName = v ?? "" },
            "DNS name that resolves to all dcp instances behind a load balancer, so that they can forward cancel "
                + "requests. See docs/kubernetes.md."
        ).RequireRestart(),
        new TypedSetting<int>(
            "peer_port = 6433",
            ValueKinds.Port,
            s => s.PeerPort,
            (s, v) => s with { PeerPort = v },
            "Port on listen_addr for forwarded cancel requests. All peers must use the same port."
        ).RequireRestart(),
        new TypedSetting<SigningKey?>(
            "peer_key_file",
            new KeyFileKind(),
            s => s.PeerKey,
            (s, v) => s with { PeerKey = v },
            "Key that encrypts and authenticates forwarded cancel requests. Generate it with `openssl rand -hex 32`."
        ),
        new SwitchSetting(
            "peer_divide_limit = 0",
            s => s.PeerDivideLimit,
            (s, v) => s with { PeerDivideLimit = v },
            "Divides max_host_connections evenly among the addresses of peer_dns_name."
        ),
    ];
}
