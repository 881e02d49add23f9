namespace Dcp.Server.Admin;

/// <summary>The service that decides which node has which address. Any thread.</summary>
internal interface IClusterManager
{
    /// <summary>The present state; null if the service is not running, or does not answer.</summary>
    Task<ClusterManagerState?> QueryAsync(CancellationToken cancellation);

    /// <summary>The state a moment ago, without waiting; null if it is not known.</summary>
    ClusterHealth? ReadHealth();
}
