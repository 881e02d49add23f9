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
    internal static async ValueTask<ParameterValues> OfListingAsync(
        ClientSession session,
        ServerConnection server,
        StateAnswer answer
    )
    {
        var values = ParameterValues.Empty;
        foreach (var (name, value) in answer.Settings)
        {
            // The login may not be allowed to set it again, and need not.
            if (answer.BackAtDefault.Contains(name) && session.AtLogin.Overrides[name] is null)
                continue;

            var isUnlisted = SettingNames.IsUnlisted(name);

            // A reload of the database's configuration may have changed the default since it was queried.
            if (isUnlisted && NeedsDefault(session, name, value) && server.Defaults[name] != value)
                await server.Defaults.LoadAsync(name);

            if (!isUnlisted || IsSet(session, server, name, value))
                values = values.With(name, server.IsReported(name) ? server.Reported[name]! : value);
        }

        // A list without sources compares spellings. Those defaults never change during a session.
        foreach (var name in server.Dialect.HasSettingSources ? [] : server.Defaults.Reported.Names)
            values = server.IsExplained(name, values) ? values : values.With(name, server.Reported[name]!);

        return values.Matches(session.Overrides) ? session.Overrides : values;
    }

    /// <summary>
    /// The overrides after the ledger's changes, with the values that the server was asked for by name.
    /// </summary>
    internal static async ValueTask<ParameterValues> OfLedgerAsync(
        ClientSession session,
        ServerConnection server,
        StateAnswer answer
    )
    {
        var ledger = session.FollowedState!.Ledger!;
        var values = ledger.Apply(session.Overrides, server, answer.Settings);

        // SET ROLE NONE and a return to the own user are usually no overrides.
        foreach (var name in ledger.ChangesRole ? SettingNames.OfUsers : [])
        {
            if (values[name] is { } value && (value == SettingNames.NoRole || name == SettingNames.SessionUser))
                answer.Settings.TryAdd(name, value);
        }

        foreach (var (name, value) in answer.Settings)
        {
            if (server.Defaults.IsMissing(name) && NeedsDefault(session, name, value))
                await server.Defaults.LoadAsync(name);

            values = IsSet(session, server, name, value) ? values.With(name, value) : values.Without(name);
        }

        return values;
    }

    /// <summary>
    /// The settings that dcp could not set on another server, because they need a privilege that the session's login
    /// may lack. A role or a SECURITY DEFINER function has set them.
    /// </summary>
    internal static async ValueTask<string[]> UnrestorableAsync(ClientSession session, ServerConnection server)
    {
        var (state, known) = (session.FollowedState!, session.Pool!.Database.Effects.Names);
        string[] names = [];
        for (var i = 0; i < server.Overrides.Count; i++)
        {
            var (name, value) = server.Overrides.Items[i];
            if (!known.NeedsPrivilege(name) || session.AtLogin.Overrides[name] is not null)
                continue;

            if (server.Defaults.IsMissing(SettingNames.Role))
                await server.Defaults.LoadAsync(SettingNames.Role);

            var isByLogin =
                server.WelcomeValue(ParameterValues.Superuser) == "on"
                || (!session.Overrides.HasRole && state.Ledger?.SetsDirectly(name) == true);
            var isRestorable = session.Overrides.Has(name, value)
                ? !state.Unrestorable.Contains(name, StringComparer.OrdinalIgnoreCase)
                : isByLogin && server.Defaults.IsDefault(SettingNames.Role, SettingNames.NoRole);
            if (!isRestorable)
                names = [.. names, name];
        }

        return names;
    }

    private static bool NeedsDefault(ClientSession session, string name, string value) =>
        session.Overrides[name] != value || session.StartupValues?.MayHaveReset(name) == true;

    private static bool IsSet(ClientSession session, ServerConnection server, string name, string value)
    {
        // A value that equals the default may be the result of a RESET, after which the startup value holds again.
        if (session.StartupValues is { } startup && startup.Has(name))
            return !startup.IsLost(server, name, value);

        if (!server.Defaults.IsDefault(name, value))
            return true;

        // Without a known default, an empty value counts as set if it may be: it is then reset for the next client.
        return server.Defaults[name] is null
            && (session.Overrides[name] is not null || session.FollowedState!.Ledger?.MaySet(name) == true);
    }
}
