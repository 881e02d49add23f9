using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// The values to which RESET returns the settings of one server. For a setting that pg_settings does not list, only
/// its default shows whether the session has set it. On the server's reactor.
/// </summary>
internal sealed class SettingDefaults(ServerConnection server)
{
    private Dictionary<string, string?>? _queriedDefaults;
    private HashSet<string>? _definedNames;
    private ErrorFields? _transientError;

    /// <summary>The defaults of the settings that the server reports.</summary>
    internal ParameterValues Reported { get; set; } = ParameterValues.Empty;

    /// <summary>The default; null if the server does not report it, or has not been asked.</summary>
    internal string? this[string name] =>
        SettingNames.AreEqual(name, SettingNames.SessionAuthorization)
            ? server.GetLoginParameter(name) ?? server.Pool.User.Name
        : !server.Dialect.CanQueryDefaults && SettingNames.AreEqual(name, SettingNames.Role) ? SettingNames.NoRole
        : Reported[name] ?? _queriedDefaults?.GetValueOrDefault(name);

    /// <summary>This default has not been queried yet, and can be.</summary>
    internal bool NeedsLoad(string name) => _queriedDefaults?.ContainsKey(name) != true && CanQuery(name);

    /// <summary>Queries a default on a server that has no pending replies and is in no transaction.</summary>
    internal async Task LoadAsync(string name)
    {
        if (!CanQuery(name) || !server.IsUsable)
            return;

        var result = SetSql.Format(name, null, isLocal: true, mayRespell: false) is { } resetSql
            ? await ServerQuery.QueryAsync(server, $"{resetSql};SHOW {SetSql.FormatName(name)}")
            : await ServerQuery.QueryAsync(server, "SELECT pg_catalog.set_config($1,NULL,true)", name);

        // Neither query makes a lasting change, except that it defines a custom name that has no default.
        if (string.IsNullOrEmpty(result.FirstValue))
            server.Taints.OnSettingUsed(name);
        if (result.Error is { IsTransient: true })
            _transientError = result.Error;
        else
            (_queriedDefaults ??= new(StringComparer.OrdinalIgnoreCase))[name] = result.FirstValue;
    }

    /// <summary>
    /// The reason why a default has stayed unknown since the last call, although it can be queried; null if none has.
    /// </summary>
    internal ErrorFields? TakeTransientError()
    {
        (var error, _transientError) = (_transientError, null);
        return error;
    }

    /// <summary><see cref="DefineAsync"/> has run for each of these settings.</summary>
    internal bool AreDefined(string[] names)
    {
        foreach (var name in names)
        {
            if (_definedNames?.Contains(name) != true)
                return false;
        }

        return true;
    }

    /// <summary>
    /// Defines a custom setting, so that current_setting returns its default instead of an error. Returns an error only
    /// if it is transient.
    /// </summary>
    internal async Task<ErrorFields?> DefineAsync(string name)
    {
        if (_definedNames?.Contains(name) == true)
            return null;

        _transientError = null;
        server.Taints.OnSettingUsed(name);
        if (NeedsLoad(name))
            await LoadAsync(name);
        else if (
            server is { Dialect.CanQueryDefaults: false, IsUsable: true }
            && SettingNames.IsCustom(name)
            && server.Overrides[name] is null
            && await ServerQuery.RunAsync(server, $"RESET {SetSql.FormatName(name)}") is { IsTransient: true } error
        )
            return error;

        if (_transientError is null)
            (_definedNames ??= new(StringComparer.OrdinalIgnoreCase)).Add(name);
        return TakeTransientError();
    }

    /// <summary>A session that has not set the setting would have this value, as far as dcp can tell.</summary>
    internal bool IsDefault(string name, string value) =>
        this[name] is { } defaultValue ? value == defaultValue
        : SettingNames.IsCustom(name) ? value.Length == 0
        : SettingNames.AreEqual(name, SettingNames.Role) && value == SettingNames.NoRole;

    private bool CanQuery(string name) =>
        server.Dialect.CanQueryDefaults
        && Reported[name] is null
        && !SettingNames.AreEqual(name, SettingNames.SessionAuthorization)
        && !server.Pool.Database.Schema.Effects.NeedsPrivilege(name);
}
