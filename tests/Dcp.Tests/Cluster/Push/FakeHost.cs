using System.Text.RegularExpressions;
using Dcp.Cluster.Distribution;
using Dcp.Cluster.Provisioning;

namespace Dcp.Tests.Cluster.Push;

/// <summary>A simulated node's real files, and the state of its daemons.</summary>
internal sealed partial class FakeHost(int id, string root)
{
    internal int Id => id;

    internal string Name => $"ha{id}";

    internal string ConfigPath => $"{root}/ha{id}/etc";

    internal string StorePath => $"{root}/ha{id}/store";

    internal ConfigStore Store => new(StorePath, Disk.Local);

    internal bool IsOn { get; set; } = true;

    internal bool IsIsolated { get; set; }

    internal bool IsReadOnly { get; set; }

    internal bool IsHelperFrozen { get; set; }

    /// <summary>The nodes in this node's membership. Corosync notices a fault only after its token timeout.</summary>
    internal IReadOnlyList<FakeHost> Membership { get; set; } = [];

    /// <summary>This node's copy of Pacemaker's configuration.</summary>
    internal (ConfigVersion? Version, string Vip) Cib { get; set; }

    internal string CorosyncToken { get; set; } = "";

    /// <summary>The files that dcp has loaded.</summary>
    internal ConfigSet Served { get; set; } = ConfigSet.Empty;

    internal ConfigSet ReadFiles() =>
        new(Directory.GetFiles(ConfigPath).ToDictionary(path => Path.GetFileName(path), File.ReadAllBytes));

    internal bool Reaches(FakeHost other) => IsOn && other.IsOn && IsIsolated == other.IsIsolated;

    /// <summary>The value of the password, or of a setting of [cluster].</summary>
    internal static string GetValue(ConfigSet set, string name) =>
        set
            .Files.Values.SelectMany(content => ValuePattern().Matches(System.Text.Encoding.UTF8.GetString(content)))
            .Single(match => match.Groups[1].Value == name)
            .Groups[2]
            .Value;

    [GeneratedRegex(@"(password|vip|token) ?= ?(\S+)")]
    private static partial Regex ValuePattern();
}
