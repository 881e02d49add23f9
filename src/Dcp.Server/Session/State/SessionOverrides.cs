using Dcp.Server.Pools;
using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>
/// Decides which settings a session has set. A change in the <see cref="SettingLog"/> counts only if the database has
/// committed it. Any other value is queried from the server, and if even the names are in doubt, all settings are. A
/// value alone does not show that it was set: an empty one may be, and any other may be a default. So it is compared
/// with the server's default.
/// </summary>
internal static class SessionOverrides
{
    /// <summary>Limit of the settings that are asked for by name.</summary>
    private const int MaxQueriedNames = 16;

    /// <summary>The settings that the server has to be asked for by name; null if it has to list all.</summary>
    internal static string[]? GetNamesToQuery(SettingLog log, ServerConnection server)
    {
        if (log.IsIncomplete || !log.AffectsOverrides)
            return null;

        if (log.IsRolledBack(server.Dialect))
            return [];

        List<string>? names = null;
        var (hasReset, hasUncertainSet) = (false, false);
        foreach (var change in log.Changes)
        {
            if (!change.AffectsOverrides)
                continue;

            var name = change.Name;
            if (name is null && server.Dialect.ResetAllMayResetRole && server.Overrides.HasRoleSetting)
                return null;

            if (!log.HasSucceeded && (change.IsDirectReset || !SettingNames.IsCustom(name!)))
                return null;

            hasReset |= change.IsDirectReset;
            hasUncertainSet |= !change.IsDirect;
            if (change.IsDirectReset || GetConfirmedValue(log, change, server) is not null || server.IsReported(name!))
                continue;

            if (
                change.Is(SettingNames.SessionAuthorization)
                || server.Pool.Database.Schema.Effects.NeedsPrivilege(name!)
            )
                return null;

            if (!(names ??= []).Contains(name!))
                names.Add(name!);
        }

        // A value alone does not show whether a SET or a RESET came last.
        if ((hasReset && (hasUncertainSet || names is not null)) || names?.Count > MaxQueriedNames)
            return null;
        return names is null ? [] : [.. names];
    }

    /// <summary>The overrides of a server that has listed all its settings.</summary>
    internal static async ValueTask<ParameterValues> FromFullListAsync(
        ClientSession session,
        ServerConnection server,
        StateProbeResult result
    )
    {
        var values = ParameterValues.Empty;
        foreach (var (name, value) in result.Settings)
        {
            // A privileged setting at its default need not be restored, and the login may lack the right to set it.
            if (result.PrivilegedAtDefault.Contains(name) && session.LoginValues.Overrides[name] is null)
                continue;

            if (session.StartupDefaults is { } startup && await startup.WasResetUnderLocalAsync(server, name, value))
                continue;

            var isUnlisted = SettingNames.IsUnlisted(name);

            // A reload of the database's configuration may have changed the default since it was queried.
            if (isUnlisted && NeedsDefault(session, server, name, value) && server.Defaults[name] != value)
                await server.Defaults.LoadAsync(name);

            var spelling = TimeoutSpelling.Choose(name, session.Overrides[name], value);
            if (!isUnlisted || IsSet(session, server, name, value))
                values = values.With(name, server.IsReported(name) ? server.Reported[name]! : spelling);
        }

        // Without setting sources, reported values are compared with their defaults, which never change in a session.
        foreach (var name in server.Dialect.HasSettingSources ? [] : server.Defaults.Reported.Names)
            values = server.MatchesReported(name, values) ? values : values.With(name, server.Reported[name]!);

        return values.Matches(session.Overrides) ? session.Overrides : values;
    }

    /// <summary>
    /// The overrides after the pending changes, with the values that the server was asked for by name.
    /// </summary>
    internal static async ValueTask<ParameterValues> FromPendingAsync(
        ClientSession session,
        ServerConnection server,
        StateProbeResult result
    )
    {
        var log = session.SettingLog;
        var values = log.IsRolledBack(server.Dialect)
            ? session.Overrides
            : Apply(log, session.Overrides, server, result);

        // SET ROLE NONE and a return to the login user usually do not count as overrides.
        foreach (var name in log.ChangesRole ? SettingNames.RoleSettings : [])
        {
            if (
                values[name] is { } value
                && (value == SettingNames.NoRole || name == SettingNames.SessionAuthorization)
            )
                result.Settings.TryAdd(name, value);
        }

        foreach (var (name, value) in result.Settings)
        {
            if (server.Defaults.NeedsLoad(name) && NeedsDefault(session, server, name, value))
                await server.Defaults.LoadAsync(name);

            values = IsSet(session, server, name, value) ? values.With(name, value) : values.Without(name);
        }

        return values;
    }

    /// <summary>
    /// The settings that dcp could not set on another server, because they need a privilege that the session's login
    /// may lack. A role or a SECURITY DEFINER function has set them.
    /// </summary>
    internal static async ValueTask<string[]> FindUnrestorableAsync(ClientSession session, ServerConnection server)
    {
        var (tracker, schema) = (session.StateTracker!, session.Pool!.Database.Schema.Effects);
        string[] names = [];
        for (var i = 0; i < server.Overrides.Count; i++)
        {
            var (name, value) = server.Overrides.Items[i];
            if (!schema.NeedsPrivilege(name) || session.LoginValues.Overrides[name] is not null)
                continue;

            if (server.Defaults.NeedsLoad(SettingNames.Role))
                await server.Defaults.LoadAsync(SettingNames.Role);

            var loginHasPrivilege =
                server.GetLoginParameter(ParameterValues.SuperuserParameter) == "on"
                || (
                    !session.Overrides.HasRoleSetting
                    && session.SettingLog is { MayHaveUsedLocalRole: false, ChangesRole: false }
                    && session.SettingLog.FindLastSet(name) is { IsDirect: true }
                );
            var isRestorable = session.Overrides.Has(name, value)
                ? !tracker.UnrestorableSettings.Contains(name, StringComparer.OrdinalIgnoreCase)
                : loginHasPrivilege && server.Defaults.IsDefault(SettingNames.Role, SettingNames.NoRole);
            if (!isRestorable)
                names = [.. names, name];
        }

        return names;
    }

    /// <summary>Applies the log to the session's earlier overrides.</summary>
    /// <param name="result">Receives the reported settings that a change may or may not have set.</param>
    private static ParameterValues Apply(
        SettingLog log,
        ParameterValues overrides,
        ServerConnection server,
        StateProbeResult result
    )
    {
        var hadRole = overrides.HasRoleSetting;
        foreach (var change in log.Changes)
        {
            if (!change.AffectsOverrides)
                continue;

            var reported = change.Name is { } name && server.IsReported(name) ? server.Reported[name] : null;
            if (reported is not null && !change.IsDirect)
                result.Settings[change.Name!] = reported;

            var value = change.IsDirect ? reported ?? GetConfirmedValue(log, change, server) : null;
            overrides = (change with { Value = value }).ApplyTo(overrides, defaults: ParameterValues.Empty);
        }

        if (log.HasSucceeded && !hadRole && !log.ChangesRole && server.Dialect.HasTransactionalSet)
            CacheAcceptedSettings(log, server.Pool, overrides);

        return overrides;
    }

    private static string? GetConfirmedValue(SettingLog log, in SettingChange change, ServerConnection server) =>
        log.HasSucceeded && server.Dialect.HasTransactionalSet ? change.Value : null;

    /// <summary>
    /// Records the last statements that the server has accepted, so that they need no server the next time.
    /// </summary>
    private static void CacheAcceptedSettings(SettingLog log, Pool pool, ParameterValues values)
    {
        var changes = log.Changes[Math.Max(0, log.Changes.Length - MaxQueriedNames)..];
        for (var i = 0; i < changes.Length; i++)
        {
            if (changes[i] is not { AffectsOverrides: true, Name: { } name, Value: var value } change)
                continue;

            // The result is that of the last change.
            var isLast = true;
            foreach (var later in changes[(i + 1)..])
                isLast &= !later.AffectsOverrides || (later.Name is not null && !later.Is(name));

            // Another value may be the database's spelling, or the work of a function that dcp knows nothing about.
            if (
                change.IsDirectReset
                || (value is not null && isLast && (!log.HasOtherStatement || values[name] == value))
            )
                pool.Database.AcceptedSettings.Add(pool.User.Name, name, value, value is null ? null : values[name]);
        }
    }

    private static bool NeedsDefault(ClientSession session, ServerConnection server, string name, string value) =>
        session.Overrides[name] != value || session.StartupDefaults?.MayHaveReset(server, name) == true;

    private static bool IsSet(ClientSession session, ServerConnection server, string name, string value)
    {
        // A value that equals the default may be the result of a RESET, after which the startup value holds again.
        if (session.StartupDefaults is { } startup && startup.Has(name))
            return !startup.WasReset(server, name, value);

        if (!server.Defaults.IsDefault(name, value))
            return true;

        // Without a known default, an empty value counts as set if the client may have set it, so the next client gets
        // it reset.
        return server.Defaults[name] is null
            && (session.Overrides[name] is not null || session.SettingLog.FindLastSet(name) is not null);
    }
}
