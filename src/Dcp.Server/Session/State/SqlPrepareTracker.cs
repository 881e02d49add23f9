using System.Text;
using Dcp.Server.Pools;
using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>
/// The PREPARE statements of a transaction. A statement can only be prepared again elsewhere if the settings with which
/// the database read its text are known, and those are the settings at the end of the transaction unless they
/// changed around it.
/// </summary>
internal struct SqlPrepareTracker
{
    private List<string>? _names;
    private ParseDependencies _changed;
    private ParseDependencies _changedLocally;
    private ParseDependencies _unsure;
    private bool _hasFailed;

    /// <summary>Records a PREPARE in a text with this analysis.</summary>
    internal void OnPrepare(in SqlAnalysis analysis)
    {
        _unsure |= _changedLocally;
        _names ??= [];
        foreach (var reference in analysis.StatementReferences)
        {
            if (reference.IsPrepare)
                _names.Add(Encoding.UTF8.GetString(reference.Name));
        }
    }

    /// <summary>Records a change of a setting; null for any.</summary>
    internal void OnSettingChanged(string? name, bool mayBeLocal)
    {
        var affected = AffectedBy(name);
        _changed |= affected;
        _changedLocally |= mayBeLocal ? affected : ParseDependencies.None;
        _unsure |= _names is null ? ParseDependencies.None : affected;
    }

    /// <summary>Records an error or a rollback, which undoes settings but not PREPARE.</summary>
    internal void OnRollback()
    {
        if (_names is not null)
            (_unsure, _hasFailed) = (_unsure | _changed, true);
    }

    /// <summary>Applies the server's list of statements to the client and the server.</summary>
    /// <param name="before">The client's overrides before the transaction.</param>
    internal readonly void Apply(
        ClientSession session,
        ServerConnection server,
        StateProbeResult result,
        StateEffects effects,
        ParameterValues before
    )
    {
        KeyValuePair<string, string>[] scope = server.Dialect.ListsPrepareVerbatim
            ? [.. session.Overrides.Where(SqlPreparedStatement.IsScopeSetting).Items]
            : [];
        var unsure = _unsure;
        if ((effects & (StateEffects.Unknown | StateEffects.AnySetting)) != 0)
        {
            foreach (var name in before.Names.Concat(session.Overrides.Names))
                unsure |= before[name] == session.Overrides[name] ? ParseDependencies.None : AffectedBy(name);
        }

        var mayHaveDeallocated = (effects & (StateEffects.Deallocates | StateEffects.Discards)) != 0;
        List<SqlPreparedStatement> clientTexts = [],
            serverTexts = [];
        foreach (var (name, listed) in result.Prepared)
        {
            var text = SqlPreparedStatement.Create(name, listed, scope, unsure);
            var current = server.SqlPrepared.Find(name);
            var old = current?.Sql == text.Sql || current?.Sql == listed ? current : null;
            if (old is not null && mayHaveDeallocated && _names?.Contains(name) == true)
            {
                // After an error it is unknown whether the statement was replaced, which matters if they differ.
                if (_hasFailed && !(old.IsPortable && old.HasScope(scope)))
                    text = text with { IsPortable = false };

                old = null;
            }

            // The whole query has the effects of both candidates.
            if (old is null && _hasFailed && SqlPreparedStatement.PreparesTwice(listed, name))
                text = text with { Sql = listed, IsPortable = false };

            clientTexts.Add(old is null ? text : session.SqlPrepared.Find(name) ?? text);
            serverTexts.Add(old ?? text);
        }

        // A statement that this server could not prepare, perhaps because its table is missing, is still the client's.
        foreach (var text in mayHaveDeallocated ? [] : session.SqlPrepared.All)
        {
            if (server.SqlPrepared.Find(text.Name) is null && !clientTexts.Exists(other => other.Name == text.Name))
                clientTexts.Add(text);
        }

        session.OnSqlPrepared(SqlPreparedStatements.From(clientTexts));
        server.OnSqlPrepared(SqlPreparedStatements.From(serverTexts));
    }

    /// <summary>The parts of a text whose meaning depends on a setting; null for any.</summary>
    private static ParseDependencies AffectedBy(string? name) =>
        name is null ? ParseDependencies.Literals | ParseDependencies.Nulls | ParseDependencies.Names
        : SettingNames.AffectsLiterals(name) ? ParseDependencies.Literals
        : SettingNames.AreEqual(name, SettingNames.SearchPath) ? ParseDependencies.Names
        : SqlPreparedStatement.IsScopeSetting(name) ? ParseDependencies.Nulls
        : ParseDependencies.None;
}
