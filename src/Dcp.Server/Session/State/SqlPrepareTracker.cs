using System.Text;
using Dcp.Server.Pools;
using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>
/// The PREPARE statements of a transaction. A statement can only be prepared again elsewhere if the settings with which
/// the database read its text are known, and those are the settings at the end of the transaction unless the
/// transaction changed them.
/// </summary>
internal struct SqlPrepareTracker
{
    private List<string>? _preparedNames;
    private bool _hasFailed;

    /// <summary>Records a PREPARE in a text with this analysis.</summary>
    internal void OnPrepare(in SqlAnalysis analysis)
    {
        _preparedNames ??= [];
        foreach (var reference in analysis.StatementReferences)
        {
            if (reference.IsPrepare)
                _preparedNames.Add(Encoding.UTF8.GetString(reference.Name));
        }
    }

    /// <summary>Records an error or a rollback, which undoes settings but not PREPARE.</summary>
    internal void OnRollback() => _hasFailed |= _preparedNames is not null;

    /// <summary>Applies the server's list of statements to the client and the server.</summary>
    /// <param name="previousOverrides">The client's overrides before the transaction.</param>
    internal readonly void Apply(
        ClientSession session,
        ServerConnection server,
        StateProbeResult result,
        StateEffects effects,
        ParameterValues previousOverrides
    )
    {
        KeyValuePair<string, string>[] scope = server.Dialect.ListsPrepareVerbatim
            ? [.. session.Overrides.Where(SqlPreparedStatement.IsScopeSetting).Items]
            : [];
        var uncertain = GetUncertainDependencies(session.SettingLog);
        if ((effects & (StateEffects.Unknown | StateEffects.AnySetting)) != 0)
        {
            foreach (var name in previousOverrides.Names.Concat(session.Overrides.Names))
                uncertain |=
                    previousOverrides[name] == session.Overrides[name]
                        ? ParseDependencies.None
                        : GetAffectedDependencies(name);
        }

        var mayHaveDeallocated = (effects & (StateEffects.Deallocates | StateEffects.Discards)) != 0;
        List<SqlPreparedStatement> clientStatements = [],
            serverStatements = [];
        foreach (var (name, listedSql) in result.PreparedStatements)
        {
            var statement = SqlPreparedStatement.Create(name, listedSql, scope, uncertain);
            var serverStatement = server.SqlPrepared.Find(name);
            var existing =
                serverStatement?.Sql == statement.Sql || serverStatement?.Sql == listedSql ? serverStatement : null;
            if (existing is not null && mayHaveDeallocated && _preparedNames?.Contains(name) == true)
            {
                // After an error it is unknown whether the statement was replaced, which matters if they differ.
                if (_hasFailed && !(existing.IsPortable && existing.HasScope(scope)))
                    statement = statement with { IsPortable = false };

                existing = null;
            }

            // Either PREPARE may have run, so keep the whole query, which has the effects of both.
            if (existing is null && _hasFailed && SqlPreparedStatement.PreparesTwice(listedSql, name))
                statement = statement with { Sql = listedSql, IsPortable = false };

            clientStatements.Add(existing is null ? statement : session.SqlPrepared.Find(name) ?? statement);
            serverStatements.Add(existing ?? statement);
        }

        // A statement that this server has not prepared, perhaps because its table is missing, is still the client's.
        foreach (var statement in mayHaveDeallocated ? session.Lease.MissingSqlPrepared ?? [] : session.SqlPrepared.All)
        {
            if (
                server.SqlPrepared.Find(statement.Name) is null
                && !clientStatements.Exists(other => other.Name == statement.Name)
            )
                clientStatements.Add(statement);
        }

        session.OnSqlPrepared(SqlPreparedStatements.From(clientStatements));
        server.OnSqlPrepared(SqlPreparedStatements.From(serverStatements));
    }

    /// <summary>The parts of SQL that a PREPARE may have read with other settings than those that remain.</summary>
    private readonly ParseDependencies GetUncertainDependencies(SettingLog log)
    {
        var uncertain = ParseDependencies.None;
        foreach (var change in _preparedNames is null ? [] : log.Changes)
        {
            // For code that may change any setting, the caller compares the overrides.
            if (change is { Source: ChangeSource.Restore } or { Source: ChangeSource.Code, Name: null })
                continue;
            if (change.FollowsPrepare || change.IsLocal != false || _hasFailed)
                uncertain |= GetAffectedDependencies(change.Name);
        }

        return uncertain;
    }

    /// <summary>The parts of SQL whose meaning depends on a setting. A null name stands for any setting.</summary>
    private static ParseDependencies GetAffectedDependencies(string? name) =>
        name is null ? ParseDependencies.Literals | ParseDependencies.Nulls | ParseDependencies.Names
        : SettingNames.AffectsLiterals(name) ? ParseDependencies.Literals
        : SettingNames.AreEqual(name, SettingNames.SearchPath) ? ParseDependencies.Names
        : SqlPreparedStatement.IsScopeSetting(name) ? ParseDependencies.Nulls
        : ParseDependencies.None;
}
