namespace Dcp.Server.Config;

/// <summary>Finds revocation lists in CA files. dcp does not apply them, but the operator may rely on them.</summary>
internal static class RevocationLists
{
    private const string PemHeader = "-----BEGIN X509 CRL-----";

    /// <summary>Warns about each file that has one, and returns the warnings.</summary>
    internal static List<ConfigProblem> Check(DcpConfig config, ProblemList problems)
    {
        List<ConfigProblem> warnings = [];
        if (config.Pooler.ClientTlsSslMode != SslMode.Disable)
            CheckFile(
                config.Pooler.ClientTlsCaFile,
                "clients with a revoked certificate can still log in. Instead, revoke their users' access "
                    + "('dcp help runbook'), or replace the CA"
            );
        foreach (
            var file in config
                .Entries.Select(entry => entry.Tls)
                .Distinct()
                .Select(tls => tls.ApplyTo(config.Pooler))
                .Where(settings => settings.ServerTlsSslMode >= SslMode.VerifyCa)
                .Select(settings => settings.ServerTlsCaFile)
                .Distinct()
        )
            CheckFile(file, "it still trusts database hosts with a revoked certificate. Instead, replace the CA");
        return warnings;

        void CheckFile(string file, string effect)
        {
            if (
                file.Length == 0
                || Ini.TextFile.Read(file, Ini.TextFile.MaxConfigSize, out _, out _) is not { } content
                || content.IndexOf(PemHeader, StringComparison.Ordinal) is not (>= 0 and var index)
            )
                return;
            Position at = new(file, content.AsSpan(0, index).Count('\n') + 1);
            var text = $"dcp ignores this revocation list, so {effect}";
            problems.Warning(at, text);
            warnings.Add(new ConfigProblem(ProblemSeverity.Warning, at.File, at.Line, text));
        }
    }
}
