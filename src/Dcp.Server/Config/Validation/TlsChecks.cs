using Dcp.Net.Tls;
using Dcp.Server.Config.Schema;

namespace Dcp.Server.Config.Validation;

/// <summary>
/// Checks the TLS settings: the files must be readable and belong together, and the cipher suites must exist.
/// </summary>
internal static class TlsChecks
{
    public static void Run(DcpConfig config, ConfigDraft draft)
    {
        var settings = config.Pooler;
        if (settings.ClientTlsSslMode != SslMode.Disable)
            CheckClientTls(settings, draft);
        if (settings.ServerTlsSslMode != SslMode.Disable)
            CheckServerTls(config, draft);
    }

    private static void CheckClientTls(PoolerSettings settings, ConfigDraft draft)
    {
        var mode = ValueKinds.SslMode.Format(settings.ClientTlsSslMode);
        var canLoad = CheckRequiredFile(draft, "client_tls_key_file", settings.ClientTlsKeyFile, mode);
        canLoad &= CheckRequiredFile(draft, "client_tls_cert_file", settings.ClientTlsCertFile, mode);
        if (settings.ClientTlsSslMode >= SslMode.VerifyCa)
            canLoad &= CheckRequiredFile(draft, "client_tls_ca_file", settings.ClientTlsCaFile, mode);
        else if (settings.ClientTlsCaFile.Length > 0)
            canLoad &= CheckReadable(draft, "client_tls_ca_file", settings.ClientTlsCaFile);
        canLoad &=
            TryLoad(draft, "client_tls_ciphers", problems =>
                TlsSettingsParser.ParseSuites(settings.ClientTlsCiphers, null, problems)
            )
            & TryLoad(draft, "client_tls13_ciphers", problems =>
                TlsSettingsParser.ParseSuites("default", settings.ClientTls13Ciphers, problems)
            );
        if (
            TlsSettingsParser.ParseCurves(settings.ClientTlsEcdhCurve) is { } curves
            && !SystemCiphers.HasCurves(curves)
        )
        {
            canLoad = false;
            draft.Problems.Error(
                draft.GetPosition("client_tls_ecdhcurve"),
                $"TLS setup failed: the system's OpenSSL does not support the curves \"{curves}\""
            );
        }

        if (TlsSettingsParser.ParseDh(settings.ClientTlsDheParams) is null)
            draft.Problems.Error(
                draft.GetPosition("client_tls_dheparams"),
                "TLS setup failed: client_tls_dheparams must be none, auto or legacy, not "
                    + $"\"{settings.ClientTlsDheParams}\""
            );
        KeyFile.WarnIfTooPermissive(
            draft.Problems,
            draft.GetPosition("client_tls_key_file"),
            settings.ClientTlsKeyFile,
            ""
        );
        if (canLoad)
            TryLoad(draft, "client_tls_cert_file", problems => TlsSetup.LoadForClients(settings, problems));
    }

    private static void CheckServerTls(DcpConfig config, ConfigDraft draft)
    {
        var settings = config.Pooler;
        var canLoad = true;
        if (settings is { ServerTlsSslNegotiation: SslNegotiation.Direct, ServerTlsSslMode: < SslMode.Require })
            draft.Problems.Error(
                draft.GetPosition("server_tls_sslnegotiation"),
                "server_tls_sslnegotiation = direct requires server_tls_sslmode = require, verify-ca or verify-full: "
                    + $"{ValueKinds.SslMode.Format(settings.ServerTlsSslMode)} must first negotiate whether to use TLS"
            );
        var isPerUser = UserFile.IsPerUser(settings.ServerTlsCertFile) || UserFile.IsPerUser(settings.ServerTlsKeyFile);
        if (isPerUser)
            UserFileChecks.Run(config, draft);
        foreach (
            var (setting, file) in (ReadOnlySpan<(string, string)>)
                [
                    ("server_tls_ca_file", settings.ServerTlsCaFile),
                    ("server_tls_cert_file", settings.ServerTlsCertFile),
                    ("server_tls_key_file", settings.ServerTlsKeyFile),
                ]
        )
        {
            if (file.Length > 0 && !(isPerUser && setting != "server_tls_ca_file"))
                canLoad &= CheckReadable(draft, setting, file);
        }
        canLoad &=
            TryLoad(draft, "server_tls_ciphers", problems =>
                TlsSettingsParser.ParseSuites(settings.ServerTlsCiphers, null, problems)
            )
            & TryLoad(draft, "server_tls13_ciphers", problems =>
                TlsSettingsParser.ParseSuites("default", settings.ServerTls13Ciphers, problems)
            );
        if (!isPerUser)
            KeyFile.WarnIfTooPermissive(
                draft.Problems,
                draft.GetPosition(
                    settings.ServerTlsKeyFile.Length > 0 ? "server_tls_key_file" : "server_tls_cert_file"
                ),
                settings.ServerTlsKeyFile,
                settings.ServerTlsCertFile
            );
        if (canLoad)
            TryLoad(draft, "server_tls_cert_file", problems => TlsSetup.LoadForServers(settings, problems));
    }

    /// <summary>Loads a part of the TLS setup and reports its problems. True if there are none.</summary>
    private static bool TryLoad(ConfigDraft draft, string setting, Action<List<string>> load)
    {
        List<string> problems = [];
        load(problems);
        foreach (var problem in problems)
            draft.Problems.Error(draft.GetPosition(setting), $"TLS setup failed: {problem}");
        return problems.Count == 0;
    }

    private static bool CheckRequiredFile(ConfigDraft draft, string setting, string file, string mode)
    {
        if (file.Length > 0)
            return CheckReadable(draft, setting, file);
        draft.Problems.Error(draft.GetPosition("client_tls_sslmode"), $"client_tls_sslmode = {mode} needs {setting}");
        return false;
    }

    private static bool CheckReadable(ConfigDraft draft, string setting, string file)
    {
        if (!Path.Exists(file))
            draft.Problems.Error(
                draft.GetPosition(setting),
                $"TLS setup failed: {setting} {file}: No such file or directory"
            );
        else if (Ini.TextFile.Read(file, Ini.TextFile.MaxConfigSize, out _, out var error) is null)
            draft.Problems.Error(draft.GetPosition(setting), $"TLS setup failed: {setting} {file}: {error}");
        else
            return true;
        return false;
    }
}
