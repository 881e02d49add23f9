namespace Dcp.Server.Config.Validation;

/// <summary>Checks the entries with passwords that expire.</summary>
internal static class PasswordChecks
{
    internal static void Check(DcpConfig config, DatabaseConfig database, EntryProblems problems)
    {
        var source = database.PasswordSource;
        if (!source.IsSet)
            return;
        if (source is { Command: not null, File: not null } || database.Password is not null)
            problems.Error("set only one of password, password_command and password_file");
        if (source.File is { } file && !UserFile.IsPerUser(file) && !File.Exists(file))
            problems.ErrorIfStrict($"password_file {file}: No such file or directory");
        if (
            database is { Check.Password: null }
            && (
                database.Check.Method.Kind == CheckKind.Query
                || database.DiscoversNodes
                || database.AutoPoolSignals is { Kind: CheckKind.Query }
            )
        )
            problems.Warning(
                "health checks do not use password_command or password_file; set check_user and check_password, or use "
                    + "check=pgsql"
            );
        if (config.Pooler.ServerTlsSslMode < SslMode.Require && database.Targets.Any(target => !target.IsUnix))
            problems.Note(
                "a database that verifies this password externally requests it in clear text; set server_tls_sslmode = "
                    + "verify-full"
            );
    }
}
