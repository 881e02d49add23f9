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
        var pooler = config.Pooler;
        if (pooler.ClientTlsSslMode != SslMode.Disable)
            CheckClientTls(pooler, draft);
        if (pooler.ServerTlsSslMode != SslMode.Disable)
            CheckServerTls(config, draft);
    }

    private static void CheckClientTls(PoolerSettings pooler, ConfigDraft draft)
    {
        var mode = ValueKinds.SslMode.Format(pooler.ClientTlsSslMode);
        var hasFiles = CheckRequired(draft, "client_tls_key_file", pooler.ClientTlsKeyFile, mode);
        hasFiles &= CheckRequired(draft, "client_tls_cert_file", pooler.ClientTlsCertFile, mode);
        if (pooler.ClientTlsSslMode >= SslMode.VerifyCa)
            hasFiles &= CheckRequired(draft, "client_tls_ca_file", pooler.ClientTlsCaFile, mode);
        else if (pooler.ClientTlsCaFile.Length > 0)
            hasFiles &= CheckReadable(draft, "client_tls_ca_file", pooler.ClientTlsCaFile);
        hasFiles &=
            TryLoad(draft, "client_tls_ciphers", problems =>
                TlsSettingsParser.ParseSuites(pooler.ClientTlsCiphers, null, problems)
            )
            & TryLoad(draft, "client_tls13_ciphers", problems =>
                TlsSettingsParser.ParseSuites("default", pooler.ClientTls13Ciphers, problems)
            );
        if (TlsSettingsParser.ParseCurves(pooler.ClientTlsEcdhCurve) is { } curves && !SystemCiphers.HasCurves(curves))
        {
            hasFiles = false;
            draft.Problems.Error(
                draft.GetPosition("client_tls_ecdhcurve"),
                $"TLS setup failed: the system's OpenSSL does not support the curves \"{curves}\""
            );
        }

        if (TlsSettingsParser.ParseDh(pooler.ClientTlsDheParams) is null)
            draft.Problems.Error(
                draft.GetPosition("client_tls_dheparams"),
                "TLS setup failed: client_tls_dheparams must be none, auto or legacy, not "
                    + $"\"{pooler.ClientTlsDheParams}\""
            );
        KeyFile.Check(draft.Problems, draft.GetPosition("client_tls_key_file"), pooler.ClientTlsKeyFile, "");
        if (hasFiles)
            TryLoad(draft, "client_tls_cert_file", problems => TlsSetup.LoadForClients(pooler, problems));
    }

    private static void CheckServerTls(DcpConfig config, ConfigDraft draft)
    {
        var pooler = config.Pooler;
        var hasFiles = true;
        if (pooler is { ServerTlsSslNegotiation: SslNegotiation.Direct, ServerTlsSslMode: < SslMode.Require })
            draft.Problems.Error(
                draft.GetPosition("server_tls_sslnegotiation"),
                "server_tls_sslnegotiation = direct requires server_tls_sslmode = require, verify-ca or verify-full: "
                    + $"{ValueKinds.SslMode.Format(pooler.ServerTlsSslMode)} must first negotiate whether to use TLS"
            );
        var isPerUser = UserFile.IsPerUser(pooler.ServerTlsCertFile) || UserFile.IsPerUser(pooler.ServerTlsKeyFile);
        if (isPerUser)
            UserFileChecks.Run(config, draft);
        foreach (
            var (setting, file) in (ReadOnlySpan<(string, string)>)
                [
                    ("server_tls_ca_file", pooler.ServerTlsCaFile),
                    ("server_tls_cert_file", pooler.ServerTlsCertFile),
                    ("server_tls_key_file", pooler.ServerTlsKeyFile),
                ]
        )
        {
            if (file.Length > 0 && !(isPerUser && setting != "server_tls_ca_file"))
                hasFiles &= CheckReadable(draft, setting, file);
        }
        hasFiles &=
            TryLoad(draft, "server_tls_ciphers", problems =>
                TlsSettingsParser.ParseSuites(pooler.ServerTlsCiphers, null, problems)
            )
            & TryLoad(draft, "server_tls13_ciphers", problems =>
                TlsSettingsParser.ParseSuites("default", pooler.ServerTls13Ciphers, problems)
            );
        if (!isPerUser)
            KeyFile.Check(
                draft.Problems,
                draft.GetPosition(pooler.ServerTlsKeyFile.Length > 0 ? "server_tls_key_file" : "server_tls_cert_file"),
                pooler.ServerTlsKeyFile,
                pooler.ServerTlsCertFile
            );
        if (hasFiles)
            TryLoad(draft, "server_tls_cert_file", problems => TlsSetup.LoadForServers(pooler, problems));
    }

    /// <summary>Reports what is wrong with a part of the setup. True if nothing is.</summary>
    private static bool TryLoad(ConfigDraft draft, string setting, Action<List<string>> load)
    {
        List<string> problems = [];
        load(problems);
        foreach (var problem in problems)
            draft.Problems.Error(draft.GetPosition(setting), $"TLS setup failed: {problem}");
        return problems.Count == 0;
    }

    private static bool CheckRequired(ConfigDraft draft, string setting, string file, string mode)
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
