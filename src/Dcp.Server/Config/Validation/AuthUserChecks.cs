namespace Dcp.Server.Config.Validation;

/// <summary>Finds an auth_user without a password. Only a warning, because the database may trust dcp.</summary>
internal static class AuthUserChecks
{
    internal static void Run(DcpConfig config, ConfigDraft draft)
    {
        if (config.Pooler.ServerTlsCertFile.Length > 0)
            return;
        HashSet<string> reportedUsers = [];
        foreach (var entry in config.Entries)
        {
            if ((entry.AuthUser ?? config.Pooler.AuthUser) is not { Length: > 0 } user || config.Secrets.Contains(user))
                continue;
            var authDatabase = (entry.AuthDbName ?? config.Pooler.AuthDbName) is { Length: > 0 } name
                ? config.FindDatabase(name)
                : entry;
            if (authDatabase is not null && LacksPassword(authDatabase, user) && reportedUsers.Add(user))
                draft.Problems.Warning(
                    entry.AuthUser is null ? draft.GetPosition("auth_user") : entry.At,
                    $"no password for auth_user \"{user}\": add it to auth_file unless the database trusts dcp"
                );
        }
    }

    /// <summary>Over a Unix socket, the database usually knows the user by dcp's account.</summary>
    private static bool LacksPassword(DatabaseConfig entry, string user) =>
        !entry.PasswordSource.IsSet
        && (entry.User != user || entry.Password is null)
        && !entry.Targets.All(target => target.IsUnix);
}
