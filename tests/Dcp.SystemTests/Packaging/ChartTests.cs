using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Packaging;

/// <summary>The Helm chart, with the values that the manual shows.</summary>
public sealed class ChartTests
{
    private const string ValidValues = "--set=image.repository=dcp,databases.app=host=db,usersSecret=users";

    private static string HelmPath => FetchedTool.Find("kubernetes-helm", "helm");

    private static string ChartPath => Path.Combine(DcpBinary.Root, "packaging", "helm", "dcp");

    private static string OptionalValues =>
        $"--values={Path.Combine(DcpBinary.Root, "tests", "Dcp.SystemTests", "Packaging", "chart-values.yaml")}";

    [Fact]
    public async Task Pods_with_the_rendered_configuration_serve_and_pass_cancel_requests_on() =>
        Assert.Equal(
            [
                "metrics 200 without the token 401",
                "dcp check: /etc/dcp/dcp.ini: 0 errors, 0 warnings",
                "dcp check --ask: []",
                "dcp check --ask: ['1 pool on each of 3 peers may open 30 connections, and 90 more for abandoned "
                    + "statements; the server allows 97: lower max_abandoned_connections']",
                "dcp check --ask: ['1 pool on each of 3 peers may open 120 connections; the server allows 97: "
                    + "set peer_divide_limit = 1 and max_host_connections = 97']",
                "dcp check --ask: ['does not resolve here, so the connections of only one instance are counted']",
                "limit of each pod: 30 30 30",
                "9 of 9 cancel requests arrived",
                "limit with a fourth pod: 22",
                "readiness of the old pod: 200",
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
    [InlineData("service.type=ExternalName", "must be one of")]
    [InlineData("podLabels.app\\.kubernetes\\.io/name=x", "this label is managed by the chart")]
    [InlineData("commonLabels.app\\.kubernetes\\.io/instance=x", "this label is managed by the chart")]
    public async Task An_error_in_the_values_is_rejected(string value, string expectedError)
    {
        var result = await Tool.RunAsync(HelmPath, ["template", ChartPath, ValidValues, "--set", value]);

        Assert.Equal(1, result.ExitCode);
        Assert.Contains(expectedError, result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", 55, 90, 42)]
    [InlineData("minReadySeconds=0", 0, 90, 42)]
    [InlineData("settings.pool_mode=session", 100, 90, 42)]
    [InlineData("settings.pool_mode=null", 100, 90, 42)]
    [InlineData("databases.old=host=db pool_mode=session", 100, 90, 42)]
    [InlineData("settings.shutdown_timeout=10", 55, 90, 10)]
    [InlineData("settings.shutdown_timeout=100", 55, 148, 100)]
    [InlineData("shutdown.notice=700,shutdown.transactions=1", 710, 704, 1)]
    public async Task The_pace_and_the_grace_period_follow_the_shutdown(string values, int pace, int grace, int timeout)
    {
        AssertContainsAll(
            await RenderAsync(ValidValues, $"--set={values}", "--show-only=templates/deployment.yaml"),
            $"minReadySeconds: {pace} progressDeadlineSeconds: {pace + 600} ",
            $"terminationGracePeriodSeconds: {grace} ",
            $"DCP_SHUTDOWN_TIMEOUT value: \"{timeout}\""
        );
    }

    [Fact]
    public async Task The_optional_values_reach_the_pods()
    {
        var deployment = await RenderOptionalValuesAsync("deployment");

        AssertContainsAll(
            deployment,
            "team: shop tier: data annotations: checksum/config: ",
            "note: 'a: b'",
            "priorityClassName: \"high\"",
            "serviceAccountName: \"dcp\" automountServiceAccountToken: false",
            "podAntiAffinity:",
            "\"app.kubernetes.io/name\":\"dcp\"}},\"maxSkew\":2,",
            "initContainers: - image: first",
            "secretKeyRef: key: user name: logins envFrom: - configMapRef: name: tuning ports:",
            "- mountPath: /etc/certificate/",
            "- image: sidecar",
            "claimName: logs"
        );
        Assert.DoesNotContain("replicas:", deployment, StringComparison.Ordinal);
        AssertContainsAll(await RenderOptionalValuesAsync("serviceaccount"), "name: \"dcp\"", "role: pooler");
    }

    [Fact]
    public async Task No_selector_has_an_extra_label()
    {
        var objects = await RenderAsync(OptionalValues, "--set=metrics.serviceMonitor=true");

        // Those of three Services, the Deployment, the disruption budget and the monitor.
        var selectors = objects.Split(" selector: ")[1..];
        Assert.Equal(6, selectors.Length);
        Assert.All(selectors, selector =>
            Assert.Matches(
                @"^(matchLabels: )?\S+/name: dcp \S+/instance: ""dcp"" (ports:|strategy:|endpoints:|---)",
                selector
            )
        );
    }

    [Theory]
    [InlineData("LoadBalancer")]
    [InlineData("NodePort")]
    public async Task An_external_Service_exposes_only_the_pooler(string type)
    {
        var services = await RenderAsync(OptionalValues, $"--set=service.type={type}", "-s=templates/services.yaml");

        var external = Assert.Single(services.Split("---"), text => text.Contains("type:", StringComparison.Ordinal));
        AssertContainsAll(external, $"type: {type}", "scheme: internal", "[\"10.0.0.0/8\"]", "\"Local\"");
        Assert.EndsWith(
            "ports: - name: postgresql port: 6432 targetPort: postgresql ",
            external,
            StringComparison.Ordinal
        );
        AssertContainsAll(services, "name: dcp-web", "port: 8404");
    }

    [Fact]
    public async Task The_configuration_check_waits_for_nothing_that_only_the_pods_have()
    {
        var check = await RenderOptionalValuesAsync("check");

        AssertContainsAll(
            check,
            "app.kubernetes.io/name: dcp-check mesh: \"off\" team: shop spec:",
            "nodeAffinity:",
            "\"/etc/certificate\"]",
            "\"name\":\"logins\",\"optional\":true",
            "\"name\":\"tuning\",\"optional\":true",
            "name: users optional: true",
            "\"optional\":true,\"secretName\":\"certificate\"",
            "{\"emptyDir\":{},\"name\":\"logs\"}"
        );
        Assert.DoesNotMatch("podAntiAffinity|serviceAccountName|image: (first|sidecar)", check);
    }

    [Fact]
    public async Task The_check_can_be_switched_off_and_the_checksum_is_off_by_default() =>
        Assert.DoesNotMatch("helm.sh/hook|checksum", await RenderAsync(ValidValues, "--set=configCheck.enabled=false"));

    [Theory]
    [InlineData("", 0)]
    [InlineData("default_pool_sise = 1", 1)]
    [InlineData("[databases]\nb = host=db:5432", 1)]
    [InlineData("[databases]\nb = host=db user=u password_file=EMPTY/password", 0)]
    [InlineData("[databases]\nb = host=db user=u pasword_file=EMPTY/password", 1)]
    [InlineData("auth_file = MISSING", 0)]
    [InlineData("peer_key_file = MISSING", 0)]
    [InlineData("auth_file = EMPTY", 0)]
    [InlineData("%include EMPTY/more.ini", 0)]
    [InlineData("auth_file = MISSING\ndefault_pool_sise = 1", 1)]
    [InlineData("auth_file = MISSING.txt", 1)]
    [InlineData("auth_file = FULL/userlist.txt", 1)]
    public async Task The_check_ignores_only_the_errors_about_absent_volumes(string lines, int status)
    {
        using SharedTempDirectory full = new();
        var empty = Directory.CreateDirectory(full["empty"]).FullName;
        File.Copy(Path.Combine(ChartPath, "check.sh"), full["check.sh"]);
        File.CreateSymbolicLink(full["dcp"], await DcpBinary.GetPathAsync());
        await File.WriteAllTextAsync(
            full["dcp.ini"],
            $"[databases]\na = host=db\n[pgbouncer]\n{lines}\n"
                .Replace("EMPTY", empty, StringComparison.Ordinal)
                .Replace("MISSING", full["missing"], StringComparison.Ordinal)
                .Replace("FULL", full.Path, StringComparison.Ordinal),
            TestContext.Current.CancellationToken
        );

        var result = await Tool.RunAsync(
            "/bin/sh",
            [full["check.sh"], empty, full["missing"], full.Path],
            environment: new Dictionary<string, string>
            {
                ["PATH"] = full.Path,
                ["DCP_OVERRIDE"] = "1",
                ["DCP_USERLIST_FILE"] = $"{empty}/users",
            }
        );

        Assert.True(result.ExitCode == status, result.Output + result.Error);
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

    private static Task<string> RenderOptionalValuesAsync(string template) =>
        RenderAsync(OptionalValues, $"--show-only=templates/{template}.yaml");

    /// <summary>Returns the manifests on one line, with single spaces.</summary>
    private static async Task<string> RenderAsync(params string[] options)
    {
        var result = (await Tool.RunAsync(HelmPath, ["template", "dcp", ChartPath, .. options])).EnsureSuccess();
        return string.Join(' ', result.Output.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries));
    }

    private static void AssertContainsAll(string text, params string[] parts) =>
        Assert.All(parts, part => Assert.Contains(part, text, StringComparison.Ordinal));
}
