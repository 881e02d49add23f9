namespace Dcp.Server.Pools;

/// <summary>
/// A database user that servers log in as, and the limit of connections that all its pools share. Any thread.
/// </summary>
internal sealed class Account(string name, ConnectionLimit limit)
{
    internal string Name { get; } = name;

    /// <summary>The limit of max_user_connections.</summary>
    internal ConnectionLimit ServerLimit { get; } = limit;

    /// <summary>The user's pools that are in use, in all databases.</summary>
    internal ActivePools ActivePools { get; } = new();
}
