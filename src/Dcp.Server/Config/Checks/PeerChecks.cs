namespace Dcp.Server.Config.Checks;

/// <summary>Checks the settings for peers that are found by DNS.</summary>
internal static class PeerChecks
{
    private const string Name = "peer_dns_name";

    public static void Run(DcpConfig config, ConfigDraft draft)
    {
        var pooler = config.Pooler;
        var divideAt = draft.PositionOf("peer_divide_limit");
        if (pooler.PeerDnsName.Length > 0 && WhyNot(config, draft) is { } reason)
            draft.Problems.Error(draft.PositionOf(Name), $"{Name} {reason}");
        if (!pooler.PeerDivideLimit)
            return;
        if (pooler.PeerDnsName.Length == 0)
            draft.Problems.Error(divideAt, $"peer_divide_limit requires {Name} to count the peers");
        else if (HostGroup.Of(config).All(group => group.LimitOf(pooler) == 0))
            draft.Problems.Warning(divideAt, "peer_divide_limit has no effect without max_host_connections");
    }

    private static string? WhyNot(DcpConfig config, ConfigDraft draft) =>
        config.Pooler switch
        {
            // A key that cannot be read has been reported.
            { PeerKey: null } when !draft.Problems.HasErrors =>
                "requires peer_key_file, with the same key on all peers; generate one with 'openssl rand -hex 32'",
            { ListenAddr.Names.Count: 0 } => "requires listen_addr, so that peers can reach this instance",
            var pooler when pooler.PeerPort == pooler.ListenPort =>
                "requires a peer_port that differs from listen_port",
            { PeerId: > 0 } => "replaces peer_id and [peers]: use only one of the two",
            _ when config.ClusterSize > 0 => "cannot be used with [cluster], which already forwards cancel requests",
            _ => null,
        };
}
