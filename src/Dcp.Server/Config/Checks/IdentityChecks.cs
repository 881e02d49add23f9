namespace Dcp.Server.Config.Checks;

/// <summary>Checks that a database can rely on the client names that dcp sends it.</summary>
internal static class IdentityChecks
{
    internal static void Check(DcpConfig config, DatabaseConfig database, EntryProblems problems)
    {
        var identity = database.Identity;
        if ((identity.Setting is null) != (identity.Key is null))
            problems.Error("identity_setting and identity_key_file need each other: names are always signed");
        if (identity.Setting is not { } setting)
            return;
        if (!setting.Contains('.', StringComparison.Ordinal))
            problems.Error("identity_setting needs a name with a dot, such as app.user");
        if (database.Flavor == Flavor.CockroachDb)
            problems.Error("identity_setting works with PostgreSQL only");
        if (config.Pooler.AuthType is AuthType.Any or AuthType.Trust)
            problems.Warning("identity_setting is not reliable: with this auth_type clients prove no name");
        if (config.Pooler.AuthType == AuthType.Hba && identity.Source == IdentitySource.User && config.Hba.HasTrust)
            problems.Warning(
                "identity_setting is not reliable: with a trust rule in auth_hba_file clients prove no name"
            );
        string?[] users = database.User is null ? [null, .. config.Users.Keys] : [database.User];
        if (
            users.Any(user =>
                config.SettingsOf(database, user)
                    is { PoolMode: not PoolMode.Session, TransactionState: TransactionState.Ignore }
            )
        )
            problems.Warning(
                "identity_setting is not reliable with transaction_state = ignore: a tenant's temporary tables and "
                    + "settings reach the next one"
            );
        if (config.SettingsOf(database).PoolMode == PoolMode.Session)
            problems.Warning("identity_setting with pool_mode = session: a client that runs RESET ALL loses its name");
    }
}
