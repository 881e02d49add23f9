namespace Dcp.Cluster.Corosync;

/// <summary>
/// Corosync's timeouts, in milliseconds. A host is lost after <see cref="TokenTimeoutMs"/> plus <see
/// cref="ConsensusTimeoutMs"/>; fencing then begins.
/// </summary>
internal sealed record CorosyncTiming(int TokenTimeoutMs, int ConsensusTimeoutMs)
{
    /// <summary>With a lower value, a busy host that answers late would count as lost.</summary>
    internal const int MinTokenTimeoutMs = 300;

    /// <summary>Longest time from a host's last message until it counts as lost.</summary>
    internal TimeSpan DetectionTime => TimeSpan.FromMilliseconds(TokenTimeoutMs + ConsensusTimeoutMs);

    // With two hosts, the consensus need not be above the token (corosync.conf's manual), because the remaining one has
    // no other to agree with. It has to be above the join timeout of 50 ms.
    internal static CorosyncTiming For(int nodeCount, int tokenTimeoutMs)
    {
        if (tokenTimeoutMs < MinTokenTimeoutMs)
            throw new ClusterInputException($"token must be at least {MinTokenTimeoutMs} ms, not {tokenTimeoutMs}");
        return new CorosyncTiming(
            tokenTimeoutMs,
            nodeCount == 2 ? Math.Max(200, tokenTimeoutMs * 2 / 5) : tokenTimeoutMs * 6 / 5
        );
    }
}
