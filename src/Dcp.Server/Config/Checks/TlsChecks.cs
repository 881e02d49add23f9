using Dcp.Net.Tls;
using Dcp.Server.Config.Table;

namespace Dcp.Server.Config.Checks;

/// <summary>
/// Checks the TLS settings: the files must be readable and belong together, and the cipher suites must exist.
/// </summary>
internal static class TlsChecks
{
    public static void Run(DcpConfig config, ConfigDraft draft)
    {
        var pooler = config.Pooler;
        if (pooler.ClientTlsSslMode != SslMode.Disable)
            Clients(pooler, draft);
        if (pooler.ServerTlsSslMode != SslMode.Disable)
            Servers(config, draft);
    }

    private static void Clients(PoolerSettings pooler, ConfigDraft draft)
    {
        var mode = Kinds.SslMode.Format(pooler.ClientTlsSslMode);
        var isThere = Needed(draft, "client_tls_key_file", pooler.ClientTlsKeyFile, mode);
        isThere &= Needed(draft, "client_tls_cert_file", pooler.ClientTlsCertFile, mode);
        if (pooler.ClientTlsSslMode >= SslMode.VerifyCa)
            isThere &= Needed(draft, "client_tls_ca_file", pooler.ClientTlsCaFile, mode);
        else if (pooler.ClientTlsCaFile.Length > 0)
            isThere &= Readable(draft, "client_tls_ca_file", pooler.ClientTlsCaFile);
        isThere &=
            IsRight(draft, "client_tls_ciphers", problems => TlsChoice.Suites(pooler.ClientTlsCiphers, null, problems))
            & IsRight(draft, "client_tls13_ciphers", problems =>
                TlsChoice.Suites("default", pooler.ClientTls13Ciphers, problems)
            );
        if (TlsChoice.Curves(pooler.ClientTlsEcdhCurve) is { } curves && !SystemCiphers.HasCurves(curves))
        {
            isThere = false;
            draft.Problems.Error(
                draft.PositionOf("client_tls_ecdhcurve"),
                $"TLS setup failed: the system's OpenSSL does not support the curves \"{curves}\""
            );
        }

        if (TlsChoice.Dh(pooler.ClientTlsDheParams) is null)
            draft.Problems.Error(
                draft.PositionOf("client_tls_dheparams"),
                "TLS setup failed: client_tls_dheparams must be none, auto or legacy, not "
                    + $"\"{pooler.ClientTlsDheParams}\""
            );
        KeyFile.Check(draft.Problems, draft.PositionOf("client_tls_key_file"), pooler.ClientTlsKeyFile, "");
        if (isThere)
            IsRight(draft, "client_tls_cert_file", problems => TlsSetup.LoadForClients(pooler, problems));
    }

    private static void Servers(DcpConfig config, ConfigDraft draft)
    {
        var pooler = config.Pooler;
        var isThere = true;
        if (pooler is { ServerTlsSslNegotiation: SslNegotiation.Direct, ServerTlsSslMode: < SslMode.Require })
            draft.Problems.Error(
                draft.PositionOf("server_tls_sslnegotiation"),
                "server_tls_sslnegotiation = direct requires server_tls_sslmode = require, verify-ca or verify-full: "
                    + $"{Kinds.SslMode.Format(pooler.ServerTlsSslMode)} must first negotiate whether to use TLS"
            );
        var byUser = UserFile.IsOne(pooler.ServerTlsCertFile) || UserFile.IsOne(pooler.ServerTlsKeyFile);
        if (byUser)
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
            if (file.Length > 0 && !(byUser && setting != "server_tls_ca_file"))
                isThere &= Readable(draft, setting, file);
        }
        isThere &=
            IsRight(draft, "server_tls_ciphers", problems => TlsChoice.Suites(pooler.ServerTlsCiphers, null, problems))
            & IsRight(draft, "server_tls13_ciphers", problems =>
                TlsChoice.Suites("default", pooler.ServerTls13Ciphers, problems)
            );
        if (!byUser)
            KeyFile.Check(
                draft.Problems,
                draft.PositionOf(pooler.ServerTlsKeyFile.Length > 0 ? "server_tls_key_file" : "server_tls_cert_file"),
                pooler.ServerTlsKeyFile,
                pooler.ServerTlsCertFile
            );
        if (isThere)
            IsRight(draft, "server_tls_cert_file", problems => TlsSetup.LoadForServers(pooler, problems));
    }

    /// <summary>Reports what is wrong with a part of the setup. True if nothing is.</summary>
    private static bool IsRight(ConfigDraft draft, string setting, Action<List<string>> load)
    {
        List<string> problems = [];
        load(problems);
        foreach (var problem in problems)
            draft.Problems.Error(draft.PositionOf(setting), $"TLS setup failed: {problem}");
        return problems.Count == 0;
    }

    private static bool Needed(ConfigDraft draft, string setting, string file, string mode)
    {
        if (file.Length > 0)
            return Readable(draft, setting, file);
        draft.Problems.Error(draft.PositionOf("client_tls_sslmode"), $"client_tls_sslmode = {mode} needs {setting}");
        return false;
    }

    private static bool Readable(ConfigDraft draft, string setting, string file)
    {
        if (!Path.Exists(file))
            draft.Problems.Error(
                draft.PositionOf(setting),
                $"TLS setup failed: {setting} {file}: No such file or directory"
            );
        else if (Ini.TextFile.Read(file, Ini.TextFile.LongestConfig, out _, out var wrong) is null)
            draft.Problems.Error(draft.PositionOf(setting), $"TLS setup failed: {setting} {file}: {wrong}");
        else
            return true;
        return false;
    }
}
