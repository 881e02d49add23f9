namespace Dcp.Cluster.Corosync;

/// <summary>
/// Corosync's timeouts, in milliseconds. A host is lost after <see cref="Token"/> plus <see cref="Consensus"/>; fencing
/// then begins.
/// </summary>
internal sealed record CorosyncTiming(int Token, int Consensus)
{
    /// <summary>With a lower value, a busy host that answers late would count as lost.</summary>
    internal const int MinToken = 300;

    /// <summary>Longest time from a host's last message until it counts as lost.</summary>
    internal TimeSpan DetectionTime => TimeSpan.FromMilliseconds(Token + Consensus);

    // With two hosts, the consensus need not be above the token (corosync.conf's manual), because the remaining one has
    // no other to agree with. It has to be above the join timeout of 50 ms.
    internal static CorosyncTiming For(int nodes, int token)
    {
        if (token < MinToken)
            throw new ClusterInputException($"token must be at least {MinToken} ms, not {token}");
        return new CorosyncTiming(token, nodes == 2 ? Math.Max(200, token * 2 / 5) : token * 6 / 5);
    }
}
