namespace Dcp.Server.Targets;

/// <summary>Asks the nodes of a CockroachDB cluster for the list of all nodes, one node at a time.</summary>
internal sealed class ClusterNodes
{
    internal const string NodesSql = "SELECT sql_address FROM crdb_internal.gossip_nodes WHERE is_live";

    /// <summary>Later versions only allow access to their internals after this setting.</summary>
    internal const string AllowInternalsSql = "SET allow_unsafe_internals = true";

    /// <summary>
    /// The last query without allow_unsafe_internals was rejected. A node writes each rejection to its audit log.
    /// </summary>
    private bool _needsUnsafeInternals;

    /// <summary>The addresses for connections to all live nodes, or the error.</summary>
    internal async Task<(IReadOnlyList<string> Addresses, CheckResult? Failure)> QueryAsync(CheckRequest request)
    {
        var (session, failure) = await CheckSession.OpenAsync(request.ToConnectRequest());
        if (session is null)
            return ([], failure!.CheckResult);
        using (session)
        {
            if (_needsUnsafeInternals && (await session.QueryAsync(AllowInternalsSql)).Failure is not null)
                _needsUnsafeInternals = false;
            var (rows, error) = await session.QueryAsync(NodesSql);
            // An older version does not know the setting. Then the first error is the useful one.
            if (
                error is not null
                && !_needsUnsafeInternals
                && (await session.QueryAsync(AllowInternalsSql)).Failure is null
            )
            {
                (rows, error) = await session.QueryAsync(NodesSql);
                _needsUnsafeInternals = error is null;
            }

            if (error is not null)
                return ([], error);

            return ([.. rows.Where(row => row is [not null]).Select(row => row[0]!)], null);
        }
    }
}
