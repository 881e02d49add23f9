using System.Text;
using Dcp.Server.Pools;
using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>
/// The PREPARE statements of a transaction. A statement can only be prepared again elsewhere if the settings with which
/// the database read its text are known, and those are the settings at the end of the transaction unless they
/// changed around it.
/// </summary>
internal struct PrepareWatch
{
    private List<string>? _names;
    private ParseDependencies _changed;
    private ParseDependencies _changedLocally;
    private ParseDependencies _unsure;
    private bool _hasFailed;

    /// <summary>Notes a PREPARE in a text with these facts.</summary>
    internal void Prepares(in TextFacts facts)
    {
        _unsure |= _changedLocally;
        _names ??= [];
        foreach (var mention in facts.Mentions)
        {
            if (mention.Prepares)
                _names.Add(Encoding.UTF8.GetString(mention.Name));
        }
    }

    /// <summary>Notes a change of a setting; null for any.</summary>
    internal void Changes(string? name, bool mayBeLocal)
    {
        var affected = AffectedBy(name);
        _changed |= affected;
        _changedLocally |= mayBeLocal ? affected : ParseDependencies.None;
        _unsure |= _names is null ? ParseDependencies.None : affected;
    }

    /// <summary>Notes an error or a rollback, which undoes settings but not PREPARE.</summary>
    internal void RollsBack()
    {
        if (_names is not null)
            (_unsure, _hasFailed) = (_unsure | _changed, true);
    }

    /// <summary>Applies the server's list of statements to the client and the server.</summary>
    /// <param name="before">The client's overrides before the transaction.</param>
    internal readonly void Apply(
        ClientSession session,
        ServerConnection server,
        StateAnswer answer,
        StateEffects seen,
        ParameterValues before
    )
    {
        KeyValuePair<string, string>[] scope = server.Dialect.ListsPrepareVerbatim
            ? [.. session.Overrides.Where(PreparedText.DependsOn).Items]
            : [];
        var unsure = _unsure;
        if ((seen & (StateEffects.Unknown | StateEffects.AnySetting)) != 0)
        {
            foreach (var name in before.Names.Concat(session.Overrides.Names))
                unsure |= before[name] == session.Overrides[name] ? ParseDependencies.None : AffectedBy(name);
        }

        var deallocates = (seen & (StateEffects.Deallocates | StateEffects.Discards)) != 0;
        List<PreparedText> ours = [],
            theirs = [];
        foreach (var (name, listed) in answer.Prepared)
        {
            var text = PreparedText.Of(name, listed, scope, unsure);
            var old = server.Prepared.Find(name) is { } present && present.Sql == text.Sql ? present : null;
            if (old is not null && deallocates && _names?.Contains(name) == true)
            {
                // After an error it is unknown whether the statement was replaced, which matters if they differ.
                if (_hasFailed && !(old.IsPortable && old.HasScope(scope)))
                    text = text with { IsPortable = false };

                old = null;
            }

            ours.Add(old is null ? text : session.Prepared.Find(name) ?? text);
            theirs.Add(old ?? text);
        }

        // A statement that this server could not prepare, perhaps because its table is missing, is still the client's.
        foreach (var text in deallocates ? [] : session.Prepared.All)
        {
            if (server.Prepared.Find(text.Name) is null && !ours.Exists(other => other.Name == text.Name))
                ours.Add(text);
        }

        (session.Prepared, server.Prepared) = (PreparedTexts.Of(ours), PreparedTexts.Of(theirs));
    }

    /// <summary>The parts of a text whose meaning depends on a setting; null for any.</summary>
    private static ParseDependencies AffectedBy(string? name) =>
        name is null ? ParseDependencies.Literals | ParseDependencies.Nulls | ParseDependencies.Names
        : SettingNames.IsOfLiterals(name) ? ParseDependencies.Literals
        : SettingNames.Is(name, SettingNames.SearchPath) ? ParseDependencies.Names
        : PreparedText.DependsOn(name) ? ParseDependencies.Nulls
        : ParseDependencies.None;
}
