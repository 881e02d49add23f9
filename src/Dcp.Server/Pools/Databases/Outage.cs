using Dcp.Server.Config;
using Dcp.Server.Telemetry;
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

    /// <summary>The causes that the log has named since a host last answered.</summary>
    private readonly HashSet<string> _loggedCauses = [];

    /// <summary>The databases that the log has called unreachable, and not yet reachable again.</summary>
    private readonly HashSet<string> _loggedNames = [];
    private int _callsSinceScan;
    private bool _wasEverReachable;
    private long? _unreachableSince;

    /// <summary>Each host with the reason why it cannot be reached; null if one answered the last time.</summary>
    internal string? HostErrors { get; private set; }

    /// <summary>
    /// As <see cref="HostErrors"/>, but only if no host has ever answered, so the address may be wrong.
    /// </summary>
    internal string? HostErrorsIfNeverReached => _wasEverReachable ? null : HostErrors;

    /// <summary>The error for clients of a database.</summary>
    internal static PoolError CreateError(string databaseName, string hostErrors) =>
        new(SqlState.ConnectionFailure, $"database \"{databaseName}\" is not reachable: {hostErrors}");

    /// <summary>
    /// Records that no host could be reached. Returns the error for the clients. Each database gets a problem, but only
    /// the first one with this cause is logged.
    /// </summary>
    internal PoolError OnUnreachable(PoolSet pools, Database database, string hostErrors)
    {
        var error = CreateError(database.Name, hostErrors);
        bool isLogged;
        lock (_lock)
        {
            _wasEverReachable |= MayHaveBeenReachable(pools, database);
            if (pools.Registry.Config.GetSettings(database.Config).ServerFastLogin)
                _unreachableSince ??= pools.Reactors[0].Clock.GetTimestamp();
            _unreachableDatabases[database.Name] = database;
            HostErrors = hostErrors;
            isLogged = _loggedCauses.Add(hostErrors) && _loggedNames.Add(database.Name);
        }

        pools.Log.DatabaseUnreachable(database.Name, error.Message, isQuiet: !isLogged);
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
        List<(string Name, bool IsLogged)> recovered = [];
        lock (_lock)
        {
            Recover(reachedDatabase.Name);

            // The first answer ends the outage of all entries without checks. The others then report one by one, so a
            // scan for each would take quadratic time. Later scans find those that were removed or changed meanwhile.
            if (HostErrors is not null || ++_callsSinceScan >= _unreachableDatabases.Count)
            {
                _callsSinceScan = 0;
                foreach (var (name, database) in _unreachableDatabases)
                {
                    if (!FailsChecks(pools, database))
                        Recover(name);
                }
            }

            _loggedCauses.Clear();
            (_wasEverReachable, _unreachableSince, HostErrors) = (true, null, null);
        }

        foreach (var (name, isLogged) in recovered)
            pools.Log.DatabaseReachable(name, isQuiet: !isLogged);

        void Recover(string name)
        {
            if (_unreachableDatabases.Remove(name))
                recovered.Add((name, _loggedNames.Remove(name)));
        }
    }

    /// <summary>Ends a database's problem, because a host accepts connections. Only a login ends the outage.</summary>
    internal void EndProblem(PoolSet pools, Database database)
    {
        bool isLogged;
        lock (_lock)
        {
            isLogged = _loggedNames.Remove(database.Name);
            _loggedCauses.Clear();
        }

        pools.Log.DatabaseReachable(database.Name, isQuiet: !isLogged);
    }

    /// <summary>An earlier attempt in this outage has failed for the same reason, so the log needs no line.</summary>
    internal bool IsRepeated(CloseReason reason)
    {
        lock (_lock)
            return HostErrors is not null && !_loggedCauses.Add(reason.Text);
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
        && ReferenceEquals(pools.Registry.Find(database.Name), database)
        && targets.States.All(static target => target.Health?.Report is { IsUp: false, LastResult.Passed: false });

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
