using System.Net;
using Dcp.Cluster.Distribution;
using Dcp.Cluster.Processes;
using Dcp.Cluster.Provisioning;
using Dcp.Server.Cluster;
using Dcp.Server.Config;

namespace Dcp.Cluster.Config;

/// <summary>
/// Finds mistakes with which dcp loads a configuration, but does not serve its clients. They are only warnings, because
/// such a file may serve other clients today.
/// </summary>
internal static class DeploymentChecks
{
    private const string ListUnreadableScript = """for file; do [ -r "$file" ] || echo "$file"; done""";

    internal static async Task<IReadOnlyList<ConfigProblem>> RunAsync(DcpConfig config) =>
        [.. Run(config, TimeProvider.System.GetUtcNow()), .. await CheckAccessAsync(config)];

    /// <summary>Runs the checks that do not depend on this host's accounts.</summary>
    internal static IEnumerable<ConfigProblem> Run(DcpConfig config, DateTimeOffset now)
    {
        foreach (var certificate in CertificateExpiry.Read(config))
        {
            if (certificate.Describe(now) is { } text)
                yield return Warn(GetPosition(config), $"{text}; renew it");
        }

        foreach (var vip in ListUnservedVips(config))
            yield return Warn(GetPosition(config, "listen_addr"), $"nothing listens on vip {vip}; set listen_addr = *");

        foreach (var entry in ListUnprobedWildcards(config))
            yield return Warn(
                entry.At,
                $"database \"{entry.Name}\": a VIP would stay on a node that the database rejects, because dcp has no "
                    + "database name for its admission probe; set check_dbname"
            );
    }

    internal static IEnumerable<IPAddress> ListUnservedVips(DcpConfig config)
    {
        var binds = config.Frontends.SelectMany(frontend => frontend.Binds).Concat(config.EntryListenAddresses.Keys);
        string[] hosts =
        [
            .. config.Pooler.ListenAddr.Names,
            .. binds.Where(bind => !bind.IsUnix).Select(bind => bind.Host),
        ];
        return from vip in ClusterConfigReader.Read(config).Config?.Vips ?? []
            where !hosts.Any(host => MayInclude(host, vip.Address))
            select vip.Address;
    }

    /// <summary>Any name but localhost may resolve to the VIP.</summary>
    private static bool MayInclude(string host, IPAddress vip) =>
        IPAddress.TryParse(host, out var address)
            ? address.Equals(vip)
                || (address.AddressFamily == vip.AddressFamily && address.GetAddressBytes().All(part => part == 0))
            : host != "localhost";

    private static IEnumerable<DatabaseConfig> ListUnprobedWildcards(DcpConfig config)
    {
        if (ClusterConfigReader.Read(config).Config is not { Vips.Count: > 0 })
            return [];
        var logins = AdmissionLogin.Choose(config);
        return config.Entries.Where(entry =>
            AdmissionLogin.ChooseDbName(config, entry) is null && !entry.Targets.All(logins.ContainsKey)
        );
    }

    /// <summary>Root can read every file, so its check says nothing about the service's account.</summary>
    private static async Task<IEnumerable<ConfigProblem>> CheckAccessAsync(DcpConfig config)
    {
        var isServiceFile =
            config.Files is [var mainFile, ..] && Path.GetFullPath(mainFile) == ClusterBundle.PoolerConfigPath;
        if (
            !Environment.IsPrivilegedProcess
            || !(isServiceFile || config.ClusterEntries.Count > 0 || config.Pooler.User is { Length: > 0 })
            || PoolerAccount.Choose(config) is not { } account
        )
            return [];
        if (!ExternalTool.IsInstalled("setpriv"))
        {
            var text = $"setpriv is missing, so run this check as {account.Name} to see whether it can read the files";
            return [Warn(GetPosition(config), text) with { Severity = ProblemSeverity.Note }];
        }

        // A cluster gives the account access to the files that it shares.
        var files = PoolerAccount
            .ListInputFiles(config)
            .Where(file => config.ClusterEntries.Count == 0 || !IsShared(config, file))
            .Where(File.Exists)
            .Select(Path.GetFullPath);
        string[] asAccount = ["setpriv", $"--reuid={account.UserId}", $"--regid={account.GroupId}", "--init-groups"];
        var result = await ExternalTool.RunAsync(
            [.. asAccount, "sh", "-c", ListUnreadableScript, "sh", .. files],
            ExternalTool.DefaultTimeout
        );
        return from file in result.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            select Warn(
                GetPosition(config),
                $"dcp's account {account.Name} cannot read {file}; give its group access to the file and its directory"
            );
    }

    /// <summary>A bundle has its own copy of the main file, wherever that is now.</summary>
    private static bool IsShared(DcpConfig config, string file) =>
        file == config.Files[0] || ConfigDirectory.Default.GetSharedName(file) is not null;

    private static Position GetPosition(DcpConfig config, string setting = "") =>
        config.SettingPositions.GetValueOrDefault(setting, new Position(config.Pooler.ConfFile ?? "", 0));

    private static ConfigProblem Warn(Position at, string text) => new(ProblemSeverity.Warning, at.File, at.Line, text);
}
