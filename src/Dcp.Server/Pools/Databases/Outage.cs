using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// Decides whether new clients wait for an unreachable database or get an error. It may be starting, restarting or
/// failing over, so they wait until it has been unreachable for as long as a login may take. One object for all
/// databases with the same hosts. Any thread.
/// </summary>
internal sealed class Outage
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Database> _databases = [];
    private bool _hasAnswered;
    private long? _since;

    /// <summary>Each host with the reason why it cannot be reached; null if one answered the last time.</summary>
    internal string? Hosts { get; private set; }

    /// <summary>As <see cref="Hosts"/>, but only if no host has ever answered, so the address may be wrong.</summary>
    internal string? NeverReached => _hasAnswered ? null : Hosts;

    /// <summary>The error for clients of a database, which is also logged.</summary>
    internal static PoolError Error(string database, string hosts) =>
        new(SqlState.ConnectionFailure, $"database \"{database}\" is not reachable: {hosts}");

    /// <summary>Notes that no host could be reached. Returns the error for the clients.</summary>
    internal PoolError Seen(PoolSet pools, Database database, string hosts)
    {
        var error = Error(database.Name, hosts);
        lock (_gate)
        {
            _hasAnswered |= MayHaveAnswered(pools, database);
            _since ??= pools.Reactors[0].Clock.GetTimestamp();
            _databases[database.Name] = database;
            Hosts = hosts;
        }

        pools.Log.DatabaseAway(database.Name, error.Message);
        return error;
    }

    /// <summary>
    /// Notes that a host has answered a login or a check of this database. Another entry with the same hosts stays
    /// unreachable while its own checks fail, because they may use another port or user.
    /// </summary>
    internal void Over(PoolSet pools, Database answered)
    {
        if (_hasAnswered && Hosts is null && _databases.Count == 0)
            return;
        List<string> back = [];
        lock (_gate)
        {
            foreach (var (name, database) in _databases)
            {
                if ((name == answered.Name || !FailsChecks(pools, database)) && _databases.Remove(name))
                    back.Add(name);
            }

            (_hasAnswered, _since, Hosts) = (true, null, null);
        }

        foreach (var name in back)
            pools.Log.DatabaseBack(name);
    }

    /// <summary>New clients get an error instead of waiting.</summary>
    internal bool IsGivenUp(PoolSet pools)
    {
        if (Hosts is null)
            return false;
        var patience = pools.Catalog.Settings.ClientLoginTimeout;
        var clock = pools.Reactors[0].Clock;
        lock (_gate)
            return _since is { } since && patience > TimeSpan.Zero && clock.GetElapsedTime(since) >= patience;
    }

    private bool FailsChecks(PoolSet pools, Database database) =>
        ReferenceEquals(database.Outage, this)
        && database.Targets is { } targets
        && TriedHosts.Describe(targets) is not null
        && pools.Catalog.Databases.Contains(database);

    /// <summary>
    /// A host may have answered a check, or another node of the cluster whose clients now come here. With several
    /// hosts, one may be promoted at any moment.
    /// </summary>
    private static bool MayHaveAnswered(PoolSet pools, Database database) =>
        pools.Catalog.Config.ClusterSize > 1
        || database.Config.Targets.Count > 1
        || database.Targets?.Members.Any(member =>
            member.Machine?.Report is { } report && report.Checks > report.Failures
        ) == true;
}
