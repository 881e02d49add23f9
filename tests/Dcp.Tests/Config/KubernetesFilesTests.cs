using System.Globalization;
using System.Text.RegularExpressions;

namespace Dcp.Tests.Config;

/// <summary>The files of packaging/kubernetes are consistent, and dcp loads its dcp.ini without warnings.</summary>
public sealed partial class KubernetesFilesTests
{
    private static readonly string s_folder = Path.Combine(Conventions.Repository.Root, "packaging", "kubernetes");

    [Fact]
    public void The_configuration_fits_the_deployment()
    {
        using TempFolder folder = new();
        var config = ConfigText.LoadValid(
            Read("dcp.ini")
                .Replace("/etc/dcp/peer.key", folder.Write("peer.key", new string('a', 64)), StringComparison.Ordinal)
                .Replace("/run/dcp", folder.Path, StringComparison.Ordinal)
                .Replace("/etc/dcp", s_folder, StringComparison.Ordinal)
        );

        var deployment = Read("deployment.yaml");
        var ports = ContainerPortRegex().Matches(deployment).Select(port => int.Parse(port.Groups[1].Value, Invariant));
        Assert.Equal(
            [config.Pooler.ListenPort, Assert.Single(config.Web!.ListenAddresses).Port, config.Pooler.PeerPort],
            ports
        );
        Assert.Contains($"name: {config.Pooler.PeerDnsName}\n", Read("peers.yaml"), StringComparison.Ordinal);
        var notice = config.Pooler.ShutdownNotice.TotalSeconds;
        Assert.InRange(config.Pooler.ShutdownTimeout.TotalSeconds, 1, ReadSeconds(GracePeriodRegex()) - notice - 3);
        Assert.Equal(notice + 10, ReadSeconds(PaceRegex()));
        Assert.True(config.Secrets.Count > 0);

        int ReadSeconds(Regex field) => int.Parse(field.Match(deployment).Groups[1].Value, Invariant);
    }

    private static CultureInfo Invariant => CultureInfo.InvariantCulture;

    private static string Read(string file) => File.ReadAllText(Path.Combine(s_folder, file));

    [GeneratedRegex("containerPort: ([0-9]+)")]
    private static partial Regex ContainerPortRegex();

    [GeneratedRegex("terminationGracePeriodSeconds: ([0-9]+)")]
    private static partial Regex GracePeriodRegex();

    [GeneratedRegex("minReadySeconds: ([0-9]+)")]
    private static partial Regex PaceRegex();
}
