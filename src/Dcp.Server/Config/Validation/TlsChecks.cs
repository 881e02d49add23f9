using Dcp.Net.Tls;
using Dcp.Server.Config.Schema;

namespace Dcp.Server.Config.Validation;

/// <summary>
/// Checks the TLS settings: the files must be readable and belong together, and the cipher suites must exist.
/// </summary>
/// <param name="entry">The entry whose own settings are checked; null for the global ones.</param>
internal sealed class TlsChecks(ConfigDraft draft, DatabaseConfig? entry)
{
    public static void Run(DcpConfig config, ConfigDraft draft)
    {
        TlsChecks global = new(draft, null);
        if (config.Pooler.ClientTlsSslMode != SslMode.Disable)
            global.CheckClientTls(config.Pooler);

        // Each entry would repeat the errors of the settings that it inherits.
        if (!global.CheckServerTls(config.Pooler, config.Entries.Where(database => database.Tls.IsEmpty)))
            return;
        foreach (var group in config.Entries.Where(database => !database.Tls.IsEmpty).GroupBy(database => database.Tls))
        {
            var (first, settings) = (group.First(), group.Key.ApplyTo(config.Pooler));
            EntryProblems problems = new(draft.Problems, first.At, $"database \"{first.Name}\"");
            if (group.Key is { KeyFile: not null, CertFile: null or "" })
                problems.Error("server_tls_key_file needs a server_tls_cert_file in the same entry");
            else
                new TlsChecks(draft, first).CheckServerTls(settings, group);
            if (group.Key.CaFile is not null && settings.ServerTlsSslMode < SslMode.VerifyCa)
                problems.Warning(
                    "server_tls_ca_file has no effect unless server_tls_sslmode is verify-ca or verify-full"
                );
        }
    }

    private Position GetPosition(string setting) => entry?.At ?? draft.GetPosition(setting);

    private void CheckClientTls(PoolerSettings settings)
    {
        var mode = ValueKinds.SslMode.Format(settings.ClientTlsSslMode);
        var canLoad = CheckRequiredFile("client_tls_key_file", settings.ClientTlsKeyFile, mode);
        canLoad &= CheckRequiredFile("client_tls_cert_file", settings.ClientTlsCertFile, mode);
        if (settings.ClientTlsSslMode >= SslMode.VerifyCa)
            canLoad &= CheckRequiredFile("client_tls_ca_file", settings.ClientTlsCaFile, mode);
        else if (settings.ClientTlsCaFile.Length > 0)
            canLoad &= CheckReadable("client_tls_ca_file", settings.ClientTlsCaFile);
        canLoad &=
            TryLoad("client_tls_ciphers", problems =>
                TlsSettingsParser.ParseSuites(settings.ClientTlsCiphers, null, problems)
            )
            & TryLoad("client_tls13_ciphers", problems =>
                TlsSettingsParser.ParseSuites("default", settings.ClientTls13Ciphers, problems)
            );
        if (
            TlsSettingsParser.ParseCurves(settings.ClientTlsEcdhCurve) is { } curves
            && !SystemCiphers.HasCurves(curves)
        )
        {
            canLoad = false;
            draft.Problems.Error(
                GetPosition("client_tls_ecdhcurve"),
                $"TLS setup failed: the system's OpenSSL does not support the curves \"{curves}\""
            );
        }

        if (TlsSettingsParser.ParseDh(settings.ClientTlsDheParams) is null)
            draft.Problems.Error(
                GetPosition("client_tls_dheparams"),
                "TLS setup failed: client_tls_dheparams must be none, auto or legacy, not "
                    + $"\"{settings.ClientTlsDheParams}\""
            );
        KeyFile.WarnIfTooPermissive(draft.Problems, GetPosition("client_tls_key_file"), settings.ClientTlsKeyFile, "");
        if (canLoad)
            TryLoad("client_tls_cert_file", problems => TlsSetup.LoadForClients(settings, problems));
    }

    /// <summary>False if the settings cannot be loaded.</summary>
    /// <param name="entries">The entries that connect with these settings.</param>
    private bool CheckServerTls(PoolerSettings settings, IEnumerable<DatabaseConfig> entries)
    {
        if (settings.ServerTlsSslMode == SslMode.Disable)
            return true;
        var canLoad = true;
        if (settings is { ServerTlsSslNegotiation: SslNegotiation.Direct, ServerTlsSslMode: < SslMode.Require })
            draft.Problems.Error(
                GetPosition("server_tls_sslnegotiation"),
                "server_tls_sslnegotiation = direct requires server_tls_sslmode = require, verify-ca or verify-full: "
                    + $"{ValueKinds.SslMode.Format(settings.ServerTlsSslMode)} must first negotiate whether to use TLS"
            );
        var isPerUser = UserFile.IsPerUser(settings.ServerTlsCertFile) || UserFile.IsPerUser(settings.ServerTlsKeyFile);
        if (isPerUser)
            new UserFileChecks(draft.Problems, GetPosition).Run(settings, entries);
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
                canLoad &= CheckReadable(setting, file);
        }
        canLoad &=
            TryLoad("server_tls_ciphers", problems =>
                TlsSettingsParser.ParseSuites(settings.ServerTlsCiphers, null, problems)
            )
            & TryLoad("server_tls13_ciphers", problems =>
                TlsSettingsParser.ParseSuites("default", settings.ServerTls13Ciphers, problems)
            );
        if (!isPerUser)
            KeyFile.WarnIfTooPermissive(
                draft.Problems,
                GetPosition(settings.ServerTlsKeyFile.Length > 0 ? "server_tls_key_file" : "server_tls_cert_file"),
                settings.ServerTlsKeyFile,
                settings.ServerTlsCertFile
            );
        return canLoad && TryLoad("server_tls_cert_file", problems => LoadForServers(settings, problems));
    }

    private void LoadForServers(PoolerSettings settings, List<string> problems)
    {
        TlsSetup.LoadForServers(settings, problems);

        // A URL gets psql's default certificate, which the database may not even need.
        var index = problems.FindIndex(text =>
            text.StartsWith($"{settings.ServerTlsKeyFile}: ", StringComparison.Ordinal)
        );
        if (index >= 0 && GetPosition("server_tls_key_file").Line == 0)
            problems[index] += ". To present no certificate, add sslcertmode=disable to the URL";
    }

    /// <summary>Loads a part of the TLS setup and reports its problems. True if there are none.</summary>
    private bool TryLoad(string setting, Action<List<string>> load)
    {
        List<string> problems = [];
        load(problems);
        foreach (var problem in problems)
            draft.Problems.Error(GetPosition(setting), $"TLS setup failed: {problem}");
        return problems.Count == 0;
    }

    private bool CheckRequiredFile(string setting, string file, string mode)
    {
        if (file.Length > 0)
            return CheckReadable(setting, file);
        draft.Problems.Error(GetPosition("client_tls_sslmode"), $"client_tls_sslmode = {mode} needs {setting}");
        return false;
    }

    private bool CheckReadable(string setting, string file)
    {
        if (!Path.Exists(file))
            draft.Problems.Error(
                GetPosition(setting),
                $"TLS setup failed: {setting} {file}: No such file or directory"
            );
        else if (Ini.TextFile.Read(file, Ini.TextFile.MaxConfigSize, out _, out var error) is null)
            draft.Problems.Error(GetPosition(setting), $"TLS setup failed: {setting} {file}: {error}");
        else
            return true;
        return false;
    }
}
