namespace Dcp.Server.Config;

/// <summary>A limit that all nodes share.</summary>
/// <param name="Total">The limit for all nodes together; 0 for none.</param>
/// <param name="Guaranteed">The part that each node may always use, even if it is isolated.</param>
public readonly record struct SharedLimit(int Total, int Guaranteed)
{
    public static readonly SharedLimit None;

    /// <summary>
    /// Calculates the guaranteed part: a percentage of an equal share (cluster_guaranteed), but at least one
    /// connection. All configured nodes count, whether they run or not.
    /// </summary>
    public static SharedLimit From(int total, DcpConfig config)
    {
        var nodeCount = Math.Max(1, config.ClusterSize);
        if (total == 0)
            return None;
        return new SharedLimit(
            total,
            (int)Math.Max(1, (long)total * config.Pooler.ClusterGuaranteedPercent / 100 / nodeCount)
        );
    }
}
