namespace Dcp.Server.Config.Validation;

/// <summary>Checks the settings for peers that are found by DNS.</summary>
internal static class PeerChecks
{
    private const string DnsNameSetting = "peer_dns_name";

    public static void Run(DcpConfig config, ConfigDraft draft)
    {
        var settings = config.Pooler;
        var divideLimitPosition = draft.GetPosition("peer_divide_limit");
        if (settings.PeerDnsName.Length > 0 && FindProblem(config, draft) is { } reason)
            draft.Problems.Error(draft.GetPosition(DnsNameSetting), $"{DnsNameSetting} {reason}");
        if (!settings.PeerDivideLimit)
            return;
        if (settings.PeerDnsName.Length == 0)
            draft.Problems.Error(
                divideLimitPosition,
                $"peer_divide_limit requires {DnsNameSetting} to count the peers"
            );
        else if (HostGroup.CreateAll(config).All(group => group.GetHostLimit(settings) == 0))
            draft.Problems.Warning(divideLimitPosition, "peer_divide_limit has no effect without max_host_connections");
    }

    private static string? FindProblem(DcpConfig config, ConfigDraft draft) =>
        config.Pooler switch
        {
            // A key that cannot be read has been reported.
            { PeerKey: null } when !draft.Problems.HasErrors =>
                "requires peer_key_file, with the same key on all peers; generate one with 'openssl rand -hex 32'",
            { ListenAddr.Names.Count: 0 } => "requires listen_addr, so that peers can reach this instance",
            var settings when settings.PeerPort == settings.ListenPort =>
                "requires a peer_port that differs from listen_port",
            { PeerId: > 0 } => "replaces peer_id and [peers]: use only one of the two",
            _ when config.ClusterSize > 0 => "cannot be used with [cluster], which already forwards cancel requests",
            _ => null,
        };
}
