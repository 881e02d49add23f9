namespace Dcp.Server.Cluster.SharedLimits;

/// <summary>A local limit for connections.</summary>
internal interface IBudgetGate
{
    /// <summary>
    /// Changes the limit. From now on no connection is opened at or above <paramref name="limit"/>, and surplus ones
    /// are closed as soon as their clients give them back. Returns the number of connections at the moment of the
    /// change, including those being opened.
    /// </summary>
    int SetLimit(int limit);
}
