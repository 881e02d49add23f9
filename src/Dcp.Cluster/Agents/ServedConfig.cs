using Dcp.Cluster.Distribution;
using Dcp.Server.Config;
using Dcp.Server.Config.Schema;

namespace Dcp.Cluster.Agents;

/// <summary>The configuration that the running dcp serves, according to SHOW FINGERPRINT.</summary>
/// <param name="Files">The digest of each file, by its path.</param>
/// <param name="Settings">The digest of each setting that is not at its default.</param>
internal sealed record ServedConfig(
    IReadOnlyDictionary<string, string> Files,
    IReadOnlyDictionary<string, string> Settings,
    bool HasNoUsers
)
{
    internal const string Query = "SHOW FINGERPRINT";

    /// <summary>Null without rows, as outside a cluster.</summary>
    internal static ServedConfig? From(IReadOnlyList<string?[]> rows)
    {
        return rows.Count == 0
            ? null
            : new ServedConfig(
                Select(ConfigFingerprint.FileKind),
                Select(ConfigFingerprint.SettingKind),
                Select(ConfigFingerprint.UsersKind).ContainsValue(ConfigFingerprint.NoUsers)
            );

        Dictionary<string, string> Select(string kind) =>
            rows.Where(row => row[0] == kind).ToDictionary(row => row[1] ?? "", row => row[2] ?? "");
    }

    /// <summary>The files and settings that have to be equal on all nodes, with their digests.</summary>
    /// <param name="config">The configuration on disk; null if it is invalid.</param>
    internal IEnumerable<(string Name, string Digest)> ListCompared(DcpConfig? config, ConfigDirectory directory)
    {
        // A certificate that the nodes do not share may rightly differ.
        var rules = config is null ? [] : ConfigFiles.Rules(config).ToHashSet();
        return Files
            .Where(file => rules.Contains(file.Key) || directory.GetSharedName(file.Key) is not null)
            .Select(file => (file.Key, file.Value))
            .Concat(Settings.Select(setting => (setting.Key, setting.Value)));
    }

    /// <summary>The files and settings that a reload would change.</summary>
    internal IEnumerable<string> ListNeedingReload(DcpConfig config) =>
        FindDifferences(Files, ConfigFingerprint.ReadFiles(config))
            .Concat(FindChangedSettings(config).Except(ListNeedingRestart(config)));

    internal IEnumerable<string> ListNeedingRestart(DcpConfig config) =>
        FindChangedSettings(config).Where(name => SettingsTable.Find(name) is { IsChangeable: false });

    private IEnumerable<string> FindChangedSettings(DcpConfig config) =>
        FindDifferences(Settings, ConfigFingerprint.GetSettings(config));

    private static IEnumerable<string> FindDifferences(
        IReadOnlyDictionary<string, string> left,
        IReadOnlyDictionary<string, string> right
    ) => left.Keys.Union(right.Keys).Where(name => left.GetValueOrDefault(name) != right.GetValueOrDefault(name));
}
