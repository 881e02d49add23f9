namespace Dcp.Server.Config.Validation;

/// <summary>Checks the settings that pass-through authentication depends on.</summary>
internal static class PassthroughChecks
{
    internal static bool IsUsed(DcpConfig config) =>
        config.Pooler.AuthType == AuthType.Passthrough
        || (config.Pooler.AuthType == AuthType.Hba && config.Hba.HasPassthrough);

    internal static void Run(DcpConfig config, ConfigDraft draft)
    {
        if (!IsUsed(config))
            return;
        var (settings, at) = (config.Pooler, draft.GetPosition("auth_type"));
        if (
            settings is { AuthType: AuthType.Passthrough, ClientTlsSslMode: SslMode.Disable }
            && settings is { AuthPassthroughRequireTls: true, ListenAddr.Names.Count: > 0 }
        )
            draft.Problems.Warning(
                at,
                "clients can log in only on the Unix socket: auth_type = passthrough requires client_tls_sslmode, or "
                    + "auth_passthrough_require_tls = 0"
            );
        if (
            config.Entries.Any(entry =>
                entry.Tls.ApplyTo(settings).ServerTlsSslMode < SslMode.VerifyCa
                && entry.Targets.Any(target => !target.IsUnix)
            )
        )
            draft.Problems.Note(
                at,
                "a host that poses as the database could collect pass-through passwords; set server_tls_sslmode = "
                    + "verify-full"
            );
        foreach (var entry in config.Entries.Where(entry => entry.User is not null))
            draft.Problems.Note(
                entry.At,
                $"database \"{entry.Name}\": with passthrough, every role that can log in to the database gets the "
                    + $"privileges of user \"{entry.User}\""
            );
    }
}
