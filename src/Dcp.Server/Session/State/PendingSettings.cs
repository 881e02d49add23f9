using Dcp.Server.Pools;
using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>
/// The changes of settings since the session's state was last captured. A change counts only if the database has run it
/// without an error and committed it. Any other value is queried from the server. If even the names are in doubt, all
/// settings are queried.
/// </summary>
internal sealed class PendingSettings
{
    /// <summary>Limit of entries, and of the settings among them that are asked for by name.</summary>
    private const int MaxEntries = 1000,
        MaxQueriedNames = 16;

    private readonly List<Entry> _entries = [];
    private RelayEvents _events;
    private bool _isIncomplete;

    /// <summary>An entry was made outside of the transaction block that ends last.</summary>
    private bool _hasEntryOutsideBlock;

    /// <summary>The last entries are those of a portal that is bound, and not executed yet.</summary>
    private bool _awaitsExecute;

    /// <summary>An entry may have been skipped after an error, or rolled back by a procedure.</summary>
    private bool _isUnconfirmed;

    /// <summary>The client has also run statements that do more than change settings.</summary>
    private bool _hasOtherStatement;

    /// <summary>The last entry is a DISCARD ALL that has succeeded, so the session has no state at all.</summary>
    internal bool EndsWithDiscardAll =>
        !_isIncomplete && HasSucceeded && _entries is [.., { Kind: StepKind.DiscardAll }];

    /// <summary>All settings were reset, and none with an unknown name was set since.</summary>
    internal bool HasResetAll =>
        !_isIncomplete && HasSucceeded && _entries.Exists(entry => entry.Kind == StepKind.ResetAll);

    /// <summary>Some values are known once the transaction's outcome is, which may save a probe.</summary>
    internal bool HasDirectChanges => _entries.Exists(entry => entry.IsDirect);

    internal bool ChangesRole => _entries.Exists(entry => entry.IsRoleChange);

    /// <summary>The database has checked the role that the entries end with.</summary>
    internal bool HasSetRole =>
        !_isIncomplete && HasSucceeded && _entries.FindLast(entry => entry.IsRoleChange) is { Value: not null };

    private bool HasSucceeded =>
        (_events & (RelayEvents.Failed | RelayEvents.RolledBack)) == 0
        && (_hasEntryOutsideBlock || (_events & RelayEvents.Committed) != 0 || _entries.Count == 0)
        && !_awaitsExecute
        && !_isUnconfirmed;

    /// <summary>
    /// Called after a RESET. True if it may be the last change of this setting, or if no entry records the RESET.
    /// </summary>
    /// <param name="includesFunctions">A function may have reset it, and its entry does not tell a SET from a
    /// RESET.</param>
    internal bool MayHaveReset(string name, bool includesFunctions) =>
        _entries.FindLastIndex(entry => entry.Name is null || SettingNames.AreEqual(entry.Name, name))
            is >= 0
                and var lastIndex
            ? _entries[lastIndex].Kind != StepKind.Set || (includesFunctions && !_entries[lastIndex].IsDirect)
            : _entries.TrueForAll(entry => entry.Kind == StepKind.Set);

    /// <summary>A statement or its code may have set this setting.</summary>
    internal bool MayHaveSet(string name) => _entries.Exists(entry => entry.Sets(name));

    /// <summary>
    /// A statement of the client itself sets this setting, with the privileges that the session had before.
    /// </summary>
    internal bool SetsDirectly(string name) =>
        !ChangesRole && _entries.FindLast(entry => entry.Sets(name)) is { IsDirect: true };

    /// <summary>Records a change.</summary>
    /// <param name="isInBlock">The statement certainly runs in the transaction block that ends last.</param>
    internal void Add(in Entry entry, bool isInBlock)
    {
        _hasEntryOutsideBlock |= !isInBlock;
        if (_entries.Count == MaxEntries)
            _isIncomplete = true;
        else if (_entries.Count == 0 || _entries[^1] != entry)
            _entries.Add(entry);
    }

    /// <summary>Records a change that the entries do not show.</summary>
    internal void MarkIncomplete() => _isIncomplete = true;

    /// <summary>Records that the entries so far may have no effect, even if no error follows.</summary>
    internal void MarkUnconfirmed() => _isUnconfirmed |= _entries.Count > 0;

    /// <summary>Records a statement that is sent. The one before it has run, or never will.</summary>
    internal void OnStatement() => _isIncomplete |= _awaitsExecute;

    internal void OnOtherStatement() => _hasOtherStatement = true;

    /// <summary>Records that the last entries only count if their portal is executed next.</summary>
    internal void OnBind(bool isUnnamedPortal) =>
        (_awaitsExecute, _isIncomplete) = (true, _isIncomplete || !isUnnamedPortal);

    internal void OnExecute(bool isUnnamedPortal)
    {
        _isIncomplete |= _awaitsExecute && !isUnnamedPortal;
        _awaitsExecute = false;
    }

    internal void OnEvents(RelayEvents events) => _events |= _entries.Count > 0 ? events : RelayEvents.None;

    internal void Clear()
    {
        _entries.Clear();
        _events = RelayEvents.None;
        _isIncomplete = _hasEntryOutsideBlock = _awaitsExecute = _isUnconfirmed = _hasOtherStatement = false;
    }

    /// <summary>The settings that the server has to be asked for by name; null if it has to list all.</summary>
    internal string[]? GetNamesToQuery(ServerConnection server, SchemaEffects schema)
    {
        if (_isIncomplete)
            return null;

        if (IsRolledBack(server))
            return [];

        List<string>? names = null;
        var (hasReset, hasUncertainSet) = (false, false);
        foreach (var entry in _entries)
        {
            var (kind, name, _, _) = entry;
            hasReset |= kind != StepKind.Set;

            if (name is null && server.Dialect.ResetAllMayResetRole && server.Overrides.HasRoleSetting)
                return null;

            if (!HasSucceeded && (kind != StepKind.Set || !SettingNames.IsCustom(name!)))
                return null;

            hasUncertainSet |= kind == StepKind.Set && !entry.IsDirect;
            if (kind != StepKind.Set || IsConfirmed(entry, server) || server.IsReported(name!))
                continue;

            if (SettingNames.AreEqual(name!, SettingNames.SessionAuthorization) || schema.NeedsPrivilege(name!))
                return null;

            if (!(names ??= []).Contains(name!))
                names.Add(name!);
        }

        // A value alone does not show whether a SET or a RESET came last.
        if (hasReset && (hasUncertainSet || names is not null))
            return null;
        return names is null ? []
            : names.Count > MaxQueriedNames ? null
            : [.. names];
    }

    /// <summary>Applies the entries to the session's earlier overrides.</summary>
    /// <param name="observedSettings">Receives the reported settings that an entry may or may not have set.</param>
    internal ParameterValues Apply(
        ParameterValues overrides,
        ServerConnection server,
        Dictionary<string, string> observedSettings
    )
    {
        if (IsRolledBack(server))
            return overrides;

        var hadRole = overrides.HasRoleSetting;
        foreach (var entry in _entries)
        {
            var (kind, name, value, _) = entry;

            // Changing the session user also resets the role.
            if (name is not null && SettingNames.AreEqual(name, SettingNames.SessionAuthorization))
                overrides =
                    kind == StepKind.Set
                        ? overrides.With(SettingNames.Role, SettingNames.NoRole)
                        : overrides.Without(SettingNames.Role);

            var reportedValue = name is null || !server.IsReported(name) ? null : server.Reported[name];
            if (kind == StepKind.Set && reportedValue is not null && !entry.IsDirect)
                observedSettings[name!] = reportedValue;
            else if (kind == StepKind.Set && (reportedValue is not null || IsConfirmed(entry, server)))
                overrides = overrides.With(name!, reportedValue ?? value!);
            else if (kind == StepKind.Reset)
                overrides = overrides.Without(name!);
            else if (kind != StepKind.Set)
                overrides =
                    kind == StepKind.DiscardAll
                        ? ParameterValues.Empty
                        : overrides.Where(ParameterValues.IsRoleSetting);
        }

        if (HasSucceeded && !hadRole && !ChangesRole && server.Dialect.HasTransactionalSet)
            CacheAcceptedSettings(server, overrides);

        return overrides;
    }

    /// <summary>The entries' block was rolled back, on a database that undoes settings then.</summary>
    private bool IsRolledBack(ServerConnection server) =>
        !_hasEntryOutsideBlock
        && (_events & (RelayEvents.Committed | RelayEvents.RolledBack)) == RelayEvents.RolledBack
        && server.Dialect.HasTransactionalSet;

    private bool IsConfirmed(in Entry entry, ServerConnection server) =>
        entry.Value is not null && HasSucceeded && server.Dialect.HasTransactionalSet;

    /// <summary>
    /// Records the statements that the server has accepted, so that they need no server the next time.
    /// </summary>
    private void CacheAcceptedSettings(ServerConnection server, ParameterValues values)
    {
        var (database, user) = (server.Pool.Database, server.Pool.User.Name);
        for (var i = Math.Max(0, _entries.Count - MaxQueriedNames); i < _entries.Count; i++)
        {
            var (kind, name, value, _) = _entries[i];
            if (name is null || (kind == StepKind.Set && value is null))
                continue;

            // The result is that of the last change.
            var isLast =
                i == _entries.Count - 1
                || !_entries[(i + 1)..].Exists(other => other.Name is null || SettingNames.AreEqual(other.Name, name));

            // Another value may be the database's spelling, or the work of a function that dcp knows nothing about.
            if (kind == StepKind.Reset || (isLast && (!_hasOtherStatement || values[name] == value)))
                database.AcceptedSettings.Add(user, name, value, kind == StepKind.Set ? values[name] : null);
        }
    }

    /// <param name="Value">Null if only the server knows it.</param>
    /// <param name="IsDirect">The client's own statement makes the change exactly once if it succeeds.</param>
    internal readonly record struct Entry(
        StepKind Kind,
        string? Name = null,
        string? Value = null,
        bool IsDirect = false
    )
    {
        internal bool IsRoleChange => Name is not null && ParameterValues.IsRoleSetting(Name);

        internal bool Sets(string name) =>
            Kind == StepKind.Set && Name is not null && SettingNames.AreEqual(Name, name);
    }
}
