namespace Dcp.Server.Pools;

/// <summary>
/// A database user that servers log in as, and the limit of connections that all its pools share. Any thread.
/// </summary>
internal sealed class Account(string name, int maxServers)
{
    internal string Name { get; } = name;

    /// <summary>Guarded by the lock of <see cref="PoolSet"/>.</summary>
    internal int PoolCount { get; set; }

    /// <summary>The limit of max_user_connections.</summary>
    internal ServerLimit ServerLimit { get; } = new(LimitLevel.User, maxServers);
}
