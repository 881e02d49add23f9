using Dcp.Server.Pools;
using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>
/// Decides which settings a session has set, from the values that its server shows. A value alone does not say that:
/// an empty one may be set, and any other may be a default. So it is compared with the server's default.
/// </summary>
internal static class SessionOverrides
{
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

            var isUnlisted = SettingNames.IsUnlisted(name);

            // A reload of the database's configuration may have changed the default since it was queried.
            if (isUnlisted && NeedsDefault(session, name, value) && server.Defaults[name] != value)
                await server.Defaults.LoadAsync(name);

            if (!isUnlisted || IsSet(session, server, name, value))
                values = values.With(name, server.IsReported(name) ? server.Reported[name]! : value);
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
        var pending = session.StateTracker!.PendingSettings!;
        var values = pending.Apply(session.Overrides, server, result.Settings);

        // SET ROLE NONE and a return to the login user usually do not count as overrides.
        foreach (var name in pending.ChangesRole ? SettingNames.RoleSettings : [])
        {
            if (
                values[name] is { } value
                && (value == SettingNames.NoRole || name == SettingNames.SessionAuthorization)
            )
                result.Settings.TryAdd(name, value);
        }

        foreach (var (name, value) in result.Settings)
        {
            if (server.Defaults.NeedsLoad(name) && NeedsDefault(session, name, value))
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
                    && !tracker.MayHaveUsedLocalRole
                    && tracker.PendingSettings?.SetsDirectly(name) == true
                );
            var isRestorable = session.Overrides.Has(name, value)
                ? !tracker.UnrestorableSettings.Contains(name, StringComparer.OrdinalIgnoreCase)
                : loginHasPrivilege && server.Defaults.IsDefault(SettingNames.Role, SettingNames.NoRole);
            if (!isRestorable)
                names = [.. names, name];
        }

        return names;
    }

    private static bool NeedsDefault(ClientSession session, string name, string value) =>
        session.Overrides[name] != value || session.StartupDefaults?.MayHaveReset(name) == true;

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
            && (session.Overrides[name] is not null || session.StateTracker!.PendingSettings?.MayHaveSet(name) == true);
    }
}
