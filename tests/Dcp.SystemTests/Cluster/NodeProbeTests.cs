using Dcp.SystemTests.Cockroach.Fake;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cluster;

/// <summary>The probes for reachability and admission, with the real resource agent but without Pacemaker.</summary>
public sealed class NodeProbeTests : IAsyncDisposable
{
    private const string AdminRule = $"host all {Users.Admin} 127.0.0.1/32 trust";

    private readonly string _directory = Directory.CreateTempSubdirectory("dcp-test-probe-").FullName;

    private string ConfigPath => Path.Combine(_directory, "dcp.ini");

    [Theory]
    [InlineData("scram-sha-256", false)]
    [InlineData("trust", false)]
    [InlineData("scram-sha-256", true)]
    public async Task The_probes_notice_a_rejection_and_are_otherwise_not_logged(string method, bool isCockroach)
    {
        using CertificateFiles certificates = new();
        await using var server = await PostgresServer.StartAsync(
            new PostgresOptions { Hba = [AdminRule], Settings = await certificates.IssueForServerAsync("localhost") }
        );
        using var cockroach = isCockroach
            ? new FakeCluster(server.Port, new FakeClusterOptions { NodeCount = 1 })
            : null;
        await WriteConfigAsync(
            cockroach is null ? $"host=localhost port={server.Port}" : $"host={cockroach.Hosts} port={cockroach.Port}"
        );
        await RunAgentAsync("start");
        await WaitForRejectionAsync(true);

        // Only the second user is admitted, and dcp has no valid password.
        await server.SetHbaAsync([AdminRule, $"host app {Users.Scram} 127.0.0.1/32 {method}"]);
        await WaitForRejectionAsync(false);
        await RunAgentAsync("monitor");
        Assert.Equal("1", await File.ReadAllTextAsync(Path.Combine(_directory, "dcp-manual.database")));

        // The log of the simulator's PostgreSQL says nothing about CockroachDB's.
        if (isCockroach)
            return;
        var log = server.Log;
        await RunAgentAsync("monitor");
        await Delay.ElapseAsync(6000);
        Assert.Equal("", server.Log[log.Length..]);
    }

    public async ValueTask DisposeAsync()
    {
        await RunAgentAsync("stop");
        Directory.Delete(_directory, recursive: true);
    }

    private async Task WriteConfigAsync(string entry)
    {
        await File.WriteAllTextAsync(
            $"{_directory}/users",
            $"\"{Users.Md5}\" \"stale\"\n\"{Users.Scram}\" \"stale\"\n"
        );
        await File.WriteAllTextAsync(
            ConfigPath,
            $"""
            [databases]
            app = {entry}
            [pgbouncer]
            listen_port = {Ports.Reserve()}
            unix_socket_dir = {_directory}
            auth_type = scram-sha-256
            auth_file = {_directory}/users
            [cluster]
            name = test
            node ha1 = 127.0.0.1
            node ha2 = 127.0.0.2
            """
        );
    }

    private Task<ToolResult> WaitForRejectionAsync(bool isRejected) =>
        Eventually.MatchAsync(
            () => DcpProcess.RunAsync(["admin", "--config", ConfigPath, "SHOW FINGERPRINT"]),
            result =>
                result.EnsureSuccess().Output.Contains("no pg_hba.conf entry", StringComparison.Ordinal) == isRejected
        );

    private async Task RunAgentAsync(string action)
    {
        Dictionary<string, string> environment = new()
        {
            ["HA_RSCTMP"] = _directory,
            ["OCF_RESKEY_config"] = ConfigPath,
        };
        (
            await Tool.RunAsync(await DcpBinary.GetPathAsync(), ["ocf", "pooler", action], environment: environment)
        ).EnsureSuccess();
    }
}
