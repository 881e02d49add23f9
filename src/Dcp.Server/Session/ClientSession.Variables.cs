using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>The state of a client's session at the end of its login, to which RESET returns.</summary>
/// <param name="SuperuserValue">The value of is_superuser for the role that the client asked for; null if it asked for
/// none.</param>
/// <param name="ConnectQuery">The overrides that come from connect_query; null if that is not known.</param>
internal sealed record LoginValues(
    ParameterValues Overrides,
    ParameterValues Reported,
    string? SuperuserValue,
    ConnectQueryResult? ConnectQuery
)
{
    internal static LoginValues None { get; } = new(ParameterValues.Empty, ParameterValues.Empty, null, null);
}

/// <content>
/// The state of the client's database session that dcp knows, and restores on each of its servers.
/// </content>
internal sealed partial class ClientSession
{
    /// <summary>
    /// The settings that the client has chosen, at its login or since. Only these are restored on its next server.
    /// </summary>
    internal ParameterValues Overrides { get; private set; } = ParameterValues.Empty;

    /// <summary>The changes that the client has sent since <see cref="Overrides"/> were captured.</summary>
    internal SettingLog SettingLog { get; } = new();

    /// <summary>The values that the client was last told, whether it chose them or not.</summary>
    internal ParameterValues Reported { get; private set; } = ParameterValues.Empty;

    /// <summary>All values that dcp knows of the client's session.</summary>
    internal ParameterValues Parameters => Overrides.WithAll(Reported);

    /// <summary>The custom settings that the client has used, and the role settings among its startup values.</summary>
    internal string[] DefinedCustomSettings { get; private set; } = [];

    /// <summary>The <see cref="LogicalClock"/> when the client chose its role; 0 if it has none.</summary>
    internal long RoleChosenAt { get; private set; }

    internal LoginValues LoginValues { get; private set; } = LoginValues.None;

    /// <summary>The parameters from the client's startup packet; null if there were none.</summary>
    internal StartupDefaults? StartupDefaults { get; private set; }

    /// <summary>The statements that the client has prepared by SQL, on whichever server.</summary>
    internal SqlPreparedStatements SqlPrepared { get; private set; } = SqlPreparedStatements.Empty;

    /// <summary>
    /// dcp knows which settings the client has set and reset, because its server is its own or its session state is
    /// tracked.
    /// </summary>
    internal bool IsStateKnown => Mode == PoolMode.Session || Assignment.StateMode != SessionStateMode.Ignore;

    /// <summary>Records the values to which a RESET returns.</summary>
    internal void OnLoggedIn(LoginValues values)
    {
        LoginValues = values;
        StartupDefaults =
            values.Overrides.Count == 0 ? null : new StartupDefaults(values.Overrides, SettingLog, IsStateKnown);
    }

    /// <summary>Records the client's own settings.</summary>
    /// <param name="choosesRole">It has just set or reset its role, which each server has to check again.</param>
    internal void OnOverridesChanged(ParameterValues overrides, bool choosesRole = false)
    {
        Overrides = overrides;
        if (choosesRole)
            RoleChosenAt = overrides.HasRoleSetting ? LogicalClock.Next() : 0;
    }

    /// <summary>Records the values that the client has been sent.</summary>
    internal void OnReported(ParameterValues values) => Reported = values;

    internal void OnSqlPrepared(SqlPreparedStatements statements) => SqlPrepared = statements;

    /// <summary>
    /// Records a custom setting, which stays defined for the client from now on. False if dcp cannot track it.
    /// </summary>
    internal bool TryDefineCustomSetting(string name)
    {
        foreach (var defined in DefinedCustomSettings)
        {
            if (SettingNames.AreEqual(defined, name))
                return true;
        }

        if (DefinedCustomSettings.Length == CustomSettingNames.MaxCount || !CustomSettingNames.CanQuery(name))
            return false;

        DefinedCustomSettings = [.. DefinedCustomSettings, name];
        return true;
    }

    /// <summary>Records that the client has used a setting. False if dcp cannot track it.</summary>
    internal bool RecordSettingUse(string name) => !SettingNames.IsCustom(name) || TryDefineCustomSetting(name);

    /// <summary>Forgets a setting that servers reject, so that not even a RESET brings its value back.</summary>
    internal void DropSetting(string name)
    {
        if (LoginValues.Overrides[name] == Overrides[name])
            OnLoggedIn(LoginValues with { Overrides = LoginValues.Overrides.Without(name) });

        Overrides = Overrides.Without(name);
        DefinedCustomSettings = Array.FindAll(DefinedCustomSettings, other => !SettingNames.AreEqual(other, name));
    }

    /// <summary>Records that the session is as after its login.</summary>
    internal void OnStateDiscarded() => (Overrides, SqlPrepared) = (LoginValues.Overrides, SqlPreparedStatements.Empty);
}
