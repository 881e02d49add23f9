using System.Net;
using Dcp.Cluster.Config;
using Dcp.Cluster.Distribution;
using Dcp.Cluster.Pacemaker;
using Dcp.Server.Config;
using Dcp.Server.Config.Schema;
using Dcp.Server.Telemetry;

namespace Dcp.Cluster.Agents;

/// <summary>The configuration that the running dcp serves, according to SHOW FINGERPRINT.</summary>
/// <param name="FileDigests">The digest of each file, by its path.</param>
/// <param name="SettingDigests">The digest of each setting that is not at its default.</param>
internal sealed record ServedConfig(
    IReadOnlyDictionary<string, string> FileDigests,
    IReadOnlyDictionary<string, string> SettingDigests,
    bool HasNoUsers
)
{
    internal const string Query = "SHOW FINGERPRINT";

    /// <summary>The process that has answered.</summary>
    internal int? ProcessId { get; init; }

    /// <summary>The process that it has taken over is still running.</summary>
    internal bool HasOldProcess { get; init; }

    /// <summary>The addresses on which dcp cannot listen.</summary>
    internal IReadOnlyList<string> FailedListeners { get; init; } = [];

    /// <summary>The addresses that dcp has resolved for the database's hosts.</summary>
    internal IReadOnlyList<IPEndPoint> DatabaseAddresses { get; init; } = [];

    /// <summary>The database's error if it rejects this node; otherwise null.</summary>
    internal string? Rejection { get; init; }

    /// <summary>The entry, the host and the error if this node alone has lost a primary; otherwise null.</summary>
    internal string? PrimaryLoss { get; init; }

    /// <summary>The rows of SHOW PROBLEMS.</summary>
    internal IReadOnlyList<NodeProblem> Problems { get; init; } = [];

    /// <summary>Null without rows, as outside a cluster.</summary>
    internal static ServedConfig? From(IReadOnlyList<string?[]> rows)
    {
        return rows.Count == 0
            ? null
            : new ServedConfig(
                GetDigests(ConfigFingerprint.FileKind),
                GetDigests(ConfigFingerprint.SettingKind),
                GetDigests(ConfigFingerprint.UsersKind).ContainsValue(ConfigFingerprint.NoUsers)
            )
            {
                ProcessId = int.TryParse(GetDigests(ConfigFingerprint.ProcessKind).Keys.FirstOrDefault(), out var pid)
                    ? pid
                    : null,
                HasOldProcess = GetDigests(ConfigFingerprint.OldProcessKind).Count > 0,
                FailedListeners = [.. GetDigests(ConfigFingerprint.ListenerKind).Keys.Order(StringComparer.Ordinal)],
                DatabaseAddresses = [.. GetDigests(ConfigFingerprint.AddressKind).Keys.Select(IPEndPoint.Parse)],
                Rejection = GetDigests(ConfigFingerprint.RejectionKind).Keys.FirstOrDefault(),
                PrimaryLoss = GetDigests(ConfigFingerprint.PrimaryLossKind).Keys.FirstOrDefault(),
            };

        Dictionary<string, string> GetDigests(string kind) =>
            rows.Where(row => row[0] == kind).ToDictionary(row => row[1] ?? "", row => row[2] ?? "");
    }

    /// <summary>The files and settings that have to be equal on all nodes, with their digests.</summary>
    /// <param name="config">The configuration on disk; null if it is invalid.</param>
    internal IEnumerable<(string Name, string Digest)> ListSharedDigests(DcpConfig? config, ConfigDirectory directory)
    {
        // Certificates and includes that the nodes do not share may rightly differ, and so may the includes' settings.
        var ruleFiles = config is null ? [] : ConfigFiles.NonTlsFiles(config).ToHashSet();
        var localIncludes =
            config is null || directory.GetSharedName(config.Files[0]) is null
                ? []
                : config.Files.Where(file => directory.GetSharedName(file) is null).ToHashSet();
        ruleFiles.ExceptWith(localIncludes);
        return FileDigests
            .Where(file => ruleFiles.Contains(file.Key) || directory.GetSharedName(file.Key) is not null)
            .Concat(SettingDigests.Where(setting => !IsLocal(setting.Key)))
            .Select(entry => (entry.Key, entry.Value));

        bool IsLocal(string setting) =>
            config?.SettingPositions.TryGetValue(setting, out var at) == true && localIncludes.Contains(at.File);
    }

    /// <summary>
    /// Leaves out the cluster's findings, which dcp has from the status itself, and the listeners of VIPs, because only
    /// one node has such an address.
    /// </summary>
    /// <param name="config">The configuration on disk; null if it is invalid.</param>
    internal IEnumerable<NodeProblem> ListProblems(DcpConfig? config) =>
        from problem in Problems
        where !problem.Is(ProblemKind.Cluster) && !(problem.Is(ProblemKind.Listen) && IsVip(problem.Subject, config))
        select problem;

    /// <summary>Clients of a VIP would find a port closed. The dashboard's port does not count.</summary>
    internal bool LacksClientPort(DcpConfig config) =>
        FailedListeners.Any(name => IPEndPoint.TryParse(name, out _) && !IsVip(name, config));

    /// <summary>The files and settings that a reload would change.</summary>
    internal IEnumerable<string> ListNeedingReload(DcpConfig config) =>
        FindDifferences(FileDigests, ConfigFingerprint.DigestFiles(config))
            .Concat(FindChangedSettings(config).Except(ListNeedingRestart(config)));

    internal IEnumerable<string> ListNeedingRestart(DcpConfig config) =>
        FindChangedSettings(config).Where(name => SettingsTable.Find(name) is { IsChangeable: false });

    private static bool IsVip(string listener, DcpConfig? config) =>
        config is not null
        && IPEndPoint.TryParse(listener, out var endPoint)
        && ClusterConfigReader.Read(config).Config?.Vips.Any(vip => vip.Address.Equals(endPoint.Address)) == true;

    private IEnumerable<string> FindChangedSettings(DcpConfig config) =>
        FindDifferences(SettingDigests, ConfigFingerprint.DigestSettings(config));

    private static IEnumerable<string> FindDifferences(
        IReadOnlyDictionary<string, string> left,
        IReadOnlyDictionary<string, string> right
    ) => left.Keys.Union(right.Keys).Where(name => left.GetValueOrDefault(name) != right.GetValueOrDefault(name));
}
