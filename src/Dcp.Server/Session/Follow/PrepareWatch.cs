using System.Text;
using Dcp.Server.Pools;
using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>
/// The PREPARE statements of a transaction. A statement can only be prepared again elsewhere if the settings with which
/// the database read its literals are known, and those are the settings at the end of the transaction unless they
/// changed around it.
/// </summary>
internal struct PrepareWatch
{
    private List<string>? _names;
    private bool _hasChanged;
    private bool _hasLocalChange;
    private bool _isUnsure;

    /// <summary>Notes a PREPARE in a text with these facts.</summary>
    internal void Prepares(in TextFacts facts)
    {
        _isUnsure |= _hasLocalChange;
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
        if (name is not null && !SettingNames.IsOfLiterals(name))
            return;

        _hasChanged = true;
        _hasLocalChange |= mayBeLocal;
        _isUnsure |= _names is not null;
    }

    /// <summary>Notes an error or a rollback, which undoes settings but not PREPARE.</summary>
    internal void RollsBack() => _isUnsure |= _hasChanged && _names is not null;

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
        var isUnsure =
            _isUnsure
            || (
                (seen & StateEffects.Unknown) != 0
                && !before.Where(SettingNames.IsOfLiterals).Matches(session.Overrides.Where(SettingNames.IsOfLiterals))
            );
        var deallocates = (seen & (StateEffects.Deallocates | StateEffects.Discards)) != 0;
        List<PreparedText> ours = [],
            theirs = [];
        foreach (var (name, listed) in answer.Prepared)
        {
            var text = PreparedText.Of(name, listed, scope, isUnsure);
            var isOld = server.Prepared.Find(name)?.Sql == text.Sql && !(deallocates && _names?.Contains(name) == true);
            ours.Add(isOld ? session.Prepared.Find(name) ?? text : text);
            theirs.Add(isOld ? server.Prepared.Find(name)! : text);
        }

        // A statement that this server could not prepare, perhaps because its table is missing, is still the client's.
        foreach (var text in deallocates ? [] : session.Prepared.All)
        {
            if (server.Prepared.Find(text.Name) is null && !ours.Exists(other => other.Name == text.Name))
                ours.Add(text);
        }

        (session.Prepared, server.Prepared) = (PreparedTexts.Of(ours), PreparedTexts.Of(theirs));
    }
}
