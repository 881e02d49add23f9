using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Packaging;

/// <summary>The Helm chart, with the values that the manual shows.</summary>
public sealed class ChartTests
{
    private static string HelmPath => FetchedTool.Find("kubernetes-helm", "helm");

    [Fact]
    public async Task Pods_with_the_rendered_configuration_serve_and_pass_cancel_requests_on() =>
        Assert.Equal(
            [
                "metrics 200 without the token 401",
                "dcp check: /etc/dcp/dcp.ini: 0 errors, 0 warnings",
                "limit of each pod: 30 30 30",
                "9 of 9 cancel requests arrived",
                "limit with a fourth pod: 22",
                "for the old pod through the new one: True",
                "for the new pod through an old one: True",
            ],
            await Sandbox.RunAsync("pods.py", HelmPath)
        );

    [Theory]
    [InlineData("image.repository=", "image.repository is empty")]
    [InlineData("databases.app=host=db password=x", "databases.app contains a password")]
    [InlineData("settings.listen_port=5432", "this setting is managed by the chart")]
    [InlineData("usersSecret=", "no users are defined")]
    [InlineData("replica=2", "'replica' not allowed")]
    public async Task An_error_in_the_values_is_rejected(string value, string expectedError)
    {
        var chartPath = Path.Combine(DcpBinary.Root, "packaging", "helm", "dcp");
        const string validValues = "--set=image.repository=dcp,databases.app=host=db,usersSecret=users";

        var result = await Tool.RunAsync(HelmPath, ["template", chartPath, validValues, "--set", value]);

        Assert.Equal(1, result.ExitCode);
        Assert.Contains(expectedError, result.Error, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_real_API_server_accepts_the_chart_and_the_plain_manifests() =>
        Assert.Equal(
            [
                "configmap/shop-dcp deployment.apps/shop-dcp poddisruptionbudget.policy/shop-dcp secret/shop-dcp-keys "
                    + "secret/shop-dcp-users service/shop-dcp service/shop-dcp-peers",
                "pod/one created (server dry run)",
                "replicas 5 same keys True",
                "pod/one created (server dry run)",
            ],
            await Sandbox.RunAsync(
                "apiserver.py",
                HelmPath,
                Path.GetDirectoryName(FetchedTool.Find("kubernetes", "kube-apiserver"))!
            )
        );
}
