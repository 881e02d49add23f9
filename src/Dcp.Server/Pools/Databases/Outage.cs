using Dcp.Server.Config;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// Decides whether new clients wait for an unreachable database or get an error. It may be starting, restarting or
/// failing over, so they wait until it has been unreachable for as long as a login may take. One object for all
/// databases with the same hosts and TLS settings. Any thread.
/// </summary>
internal sealed class Outage
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Database> _unreachableDatabases = [];
    private bool _wasEverReachable;
    private long? _unreachableSince;

    /// <summary>Each host with the reason why it cannot be reached; null if one answered the last time.</summary>
    internal string? HostErrors { get; private set; }

    /// <summary>
    /// As <see cref="HostErrors"/>, but only if no host has ever answered, so the address may be wrong.
    /// </summary>
    internal string? HostErrorsIfNeverReached => _wasEverReachable ? null : HostErrors;

    /// <summary>The error for clients of a database, which is also logged.</summary>
    internal static PoolError CreateError(string databaseName, string hostErrors) =>
        new(SqlState.ConnectionFailure, $"database \"{databaseName}\" is not reachable: {hostErrors}");

    /// <summary>Records that no host could be reached. Returns the error for the clients.</summary>
    internal PoolError OnUnreachable(PoolSet pools, Database database, string hostErrors)
    {
        var error = CreateError(database.Name, hostErrors);
        lock (_lock)
        {
            _wasEverReachable |= MayHaveBeenReachable(pools, database);
            if (pools.Registry.Config.GetSettings(database.Config).ServerFastLogin)
                _unreachableSince ??= pools.Reactors[0].Clock.GetTimestamp();
            _unreachableDatabases[database.Name] = database;
            HostErrors = hostErrors;
        }

        pools.Log.DatabaseUnreachable(database.Name, error.Message);
        return error;
    }

    /// <summary>
    /// Records that a host has answered a login or a check of this database. Another entry with the same hosts stays
    /// unreachable while its own checks fail, because they may use another port or user.
    /// </summary>
    internal void OnReachable(PoolSet pools, Database reachedDatabase)
    {
        if (_wasEverReachable && HostErrors is null && _unreachableDatabases.Count == 0)
            return;
        List<string> recoveredNames = [];
        lock (_lock)
        {
            foreach (var (name, database) in _unreachableDatabases)
            {
                if (
                    (name == reachedDatabase.Name || !FailsChecks(pools, database))
                    && _unreachableDatabases.Remove(name)
                )
                    recoveredNames.Add(name);
            }

            (_wasEverReachable, _unreachableSince, HostErrors) = (true, null, null);
        }

        foreach (var name in recoveredNames)
            pools.Log.DatabaseReachable(name);
    }

    /// <summary>New clients get an error instead of waiting.</summary>
    internal bool HasTimedOut(PoolSet pools)
    {
        if (HostErrors is null)
            return false;
        var timeout = pools.Registry.Settings.ClientLoginTimeout;
        var clock = pools.Reactors[0].Clock;
        lock (_lock)
            return _unreachableSince is { } since && timeout > TimeSpan.Zero && clock.GetElapsedTime(since) >= timeout;
    }

    private bool FailsChecks(PoolSet pools, Database database) =>
        ReferenceEquals(database.Outage, this)
        && database.Targets is { } targets
        && HostFailures.Describe(targets) is not null
        && pools.Registry.Databases.Contains(database);

    /// <summary>
    /// The address is probably right: a host has passed a check, another dcp node may have reached it, or there are
    /// several hosts, of which one may be promoted at any moment.
    /// </summary>
    private static bool MayHaveBeenReachable(PoolSet pools, Database database) =>
        pools.Registry.Config.ClusterSize > 1
        || database.Config.Targets.Count > 1
        || database.Targets?.States.Any(target =>
            target.Health?.Report is { } report && report.CheckCount > report.FailureCount
        ) == true;
}
