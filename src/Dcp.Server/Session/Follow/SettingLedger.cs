using Dcp.Server.Pools;
using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>
/// The changes of settings since the session's state was last settled. Their result follows from the texts, the command
/// tags and the way the transaction ended, so the server is only asked for values that no text shows. If the result is
/// in doubt, the server lists all its settings.
/// </summary>
internal sealed class SettingLedger
{
    /// <summary>Limit of entries, and of the settings among them that are asked for by name.</summary>
    private const int Most = 1000,
        MostAsked = 16;

    private readonly List<Entry> _entries = [];

    /// <summary>The client's settings before the first entry.</summary>
    private ParameterValues _before = ParameterValues.Empty;
    private RelayEvents _heard;
    private bool _isInDoubt;

    /// <summary>An entry was made outside of the transaction block that ends last.</summary>
    private bool _isOutsideBlock;

    /// <summary>The last entries are those of a portal that is bound, and not executed yet.</summary>
    private bool _awaitsExecute;

    /// <summary>Nothing of the entries is left, because their block was not committed.</summary>
    private bool IsUndone => !_isOutsideBlock && (_heard & RelayEvents.Committed) == 0;

    private bool HasSucceeded => (_heard & (RelayEvents.Failed | RelayEvents.RolledBack)) == 0 && !_awaitsExecute;

    /// <summary>The last entry is a DISCARD ALL that has succeeded, so the session has no state at all.</summary>
    internal bool IsDiscarded => !_isInDoubt && HasSucceeded && _entries is [.., { Kind: StepKind.DiscardAll }];

    /// <summary>All settings were reset, and none with an unknown name was set since.</summary>
    internal bool IsReset =>
        !_isInDoubt && HasSucceeded && !IsUndone && _entries.Exists(entry => entry.Kind == StepKind.ResetAll);

    /// <summary>After a RESET: it may be the last change of this setting. True if no entry shows the RESET.</summary>
    internal bool MayHaveReset(string name) =>
        _entries.FindLastIndex(entry => entry.Name is null || SettingNames.Is(entry.Name, name)) is >= 0 and var last
            ? _entries[last].Kind != StepKind.Set
            : _entries.TrueForAll(entry => entry.Kind == StepKind.Set);

    /// <summary>Notes a change.</summary>
    /// <param name="value">Null if only the server knows it.</param>
    /// <param name="isInBlock">The statement certainly runs in the transaction block that ends last.</param>
    internal void Add(ParameterValues present, StepKind kind, string? name, string? value, bool isInBlock)
    {
        if (_entries.Count == 0)
            _before = present;

        _isOutsideBlock |= !isInBlock;
        Entry entry = new(kind, name, value);
        if (_entries.Count == Most)
            _isInDoubt = true;
        else if (_entries.Count == 0 || _entries[^1] != entry)
            _entries.Add(entry);
    }

    /// <summary>Notes a change that the entries do not show.</summary>
    internal void Doubt() => _isInDoubt = true;

    /// <summary>Notes a statement that is sent. The one before it has run, or never will.</summary>
    internal void Next() => _isInDoubt |= _awaitsExecute;

    /// <summary>Notes that the last entries only count if their portal is executed next.</summary>
    internal void Bound(bool isUnnamed) => (_awaitsExecute, _isInDoubt) = (true, _isInDoubt || !isUnnamed);

    internal void Executed(bool isUnnamed)
    {
        _isInDoubt |= _awaitsExecute && !isUnnamed;
        _awaitsExecute = false;
    }

    internal void Heard(RelayEvents news) => _heard |= _entries.Count > 0 ? news : RelayEvents.None;

    internal void Clear()
    {
        _entries.Clear();
        _before = ParameterValues.Empty;
        _heard = RelayEvents.None;
        _isInDoubt = _isOutsideBlock = _awaitsExecute = false;
    }

    /// <summary>The settings that the server has to be asked for by name; null if it has to list all.</summary>
    internal string[]? Unknown(ServerConnection server)
    {
        if (_isInDoubt)
            return null;

        if (IsUndone)
            return [];

        List<string>? names = null;
        var resets = false;
        foreach (var (kind, name, value) in _entries)
        {
            resets |= kind != StepKind.Set;

            // A value does not show whether it was set, except that a custom setting is empty otherwise.
            if (!HasSucceeded && (kind != StepKind.Set || !SettingNames.IsCustom(name!)))
                return null;

            var isKnown =
                kind != StepKind.Set
                || (HasSucceeded && value is not null && !server.IsCockroach)
                || server.IsReported(name!);
            if (!isKnown && SettingNames.Is(name!, SettingNames.SessionUser))
                return null;

            if (!isKnown && !(names ??= []).Contains(name!))
                names.Add(name!);
        }

        return names is null ? []
            : resets || names.Count > MostAsked ? null
            : [.. names];
    }

    /// <summary>Completes the answer to a question for <see cref="Unknown"/> with all other settings.</summary>
    internal void Complete(StateAnswer answer, string[] asked, ServerConnection server, ParameterValues present)
    {
        KeyValuePair<string, string>[] told = asked.Length == 0 ? [] : [.. answer.Settings];
        foreach (var (name, value) in (_entries.Count > 0 ? _before : present).Items)
            answer.Set(name, value);

        if (IsUndone)
            return;

        foreach (var entry in _entries)
            Apply(answer, entry, server);

        foreach (var name in asked)
            answer.Settings.Remove(name);

        foreach (var (name, value) in told)
            answer.Set(name, value);

        if (HasSucceeded && !_before.HasRole && !_entries.Exists(entry => entry.IsOfRole))
            Remember(server, answer);
    }

    private static void Apply(StateAnswer answer, Entry entry, ServerConnection server)
    {
        var (kind, name, value) = entry;
        var settings = answer.Settings;

        // Another session user has no role.
        if (name is not null && SettingNames.Is(name, SettingNames.SessionUser))
            settings.Remove(SettingNames.Role);

        if (kind == StepKind.Reset)
        {
            settings.Remove(name!);
        }
        else if (kind == StepKind.Set)
        {
            answer.Set(name!, (server.IsReported(name!) ? server.Parameters[name!] : value) ?? "");
        }
        else
        {
            foreach (
                var other in settings.Keys.Where(key => kind == StepKind.DiscardAll || !ParameterValues.IsRole(key))
            )
                settings.Remove(other);
        }
    }

    /// <summary>Notes the statements that the server has accepted, so that they need no server the next time.</summary>
    private void Remember(ServerConnection server, StateAnswer answer)
    {
        var (database, user) = (server.Pool.Database, server.Pool.User.Name);
        for (var i = Math.Max(0, _entries.Count - MostAsked); i < _entries.Count; i++)
        {
            var (kind, name, value) = _entries[i];
            if (name is null || (kind == StepKind.Set && value is null))
                continue;

            // The result is that of the last change.
            var isLast =
                i == _entries.Count - 1
                || !_entries[(i + 1)..].Exists(other => other.Name is null || SettingNames.Is(other.Name, name));
            if (kind == StepKind.Reset || isLast)
                database.Accepted.Add(
                    user,
                    name,
                    value,
                    kind == StepKind.Set ? answer.Settings.GetValueOrDefault(name) : null
                );
        }
    }

    private readonly record struct Entry(StepKind Kind, string? Name, string? Value)
    {
        internal bool IsOfRole => Name is not null && ParameterValues.IsRole(Name);
    }
}
