using System.Text.Json;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Web;

/// <summary>The page's information about the other nodes, with real corosyncs.</summary>
public sealed class WebClusterTests(PostgresFixture postgres)
{
    private const string GetStatusScript =
        "import urllib.request; print(urllib.request.urlopen('http://127.0.0.1:8404/api/status', timeout=60).read().decode())";

    [Fact]
    public async Task Nodes_and_quorum_are_on_the_page()
    {
        await ClusterHosts.SkipIfUnsupportedAsync();
        await using var hosts = await ClusterHosts.StartAsync(2);
        var section = $"{hosts.ClusterSection}\n[web]\nlisten = 127.0.0.1:8404\n";
        await using var firstNode = await ClusterPooler.StartAsync(
            hosts,
            1,
            PoolerConfig.For(postgres.Server),
            section
        );
        await using var secondNode = await ClusterPooler.StartAsync(
            hosts,
            2,
            PoolerConfig.For(postgres.Server),
            section
        );
        await firstNode.WaitForConsoleAsync("SHOW NODES", nodes =>
            nodes.Contains("ha2|2|member", StringComparison.Ordinal)
        );

        var cluster = await GetClusterStatusAsync(hosts, 1);
        Assert.Equal(
            ["ha1 self", "ha2 member"],
            cluster
                .GetProperty("nodes")
                .EnumerateArray()
                .Select(node => $"{node.GetProperty("name")} {node.GetProperty("state")}")
        );
        Assert.True(cluster.GetProperty("quorum").GetBoolean());
        Assert.Equal(JsonValueKind.Null, cluster.GetProperty("manager").ValueKind);

        await secondNode.KillAsync();
        await firstNode.WaitForConsoleAsync("SHOW NODES", nodes =>
            nodes.Contains("ha2|2|absent", StringComparison.Ordinal)
        );
        Assert.Equal(
            "absent",
            (await GetClusterStatusAsync(hosts, 1)).GetProperty("nodes")[1].GetProperty("state").GetString()
        );

        await firstNode.WaitForConsoleAsync("SHOW PROBLEMS", HasAbsentNode);
        await using var restartedNode = await ClusterPooler.StartAsync(
            hosts,
            2,
            PoolerConfig.For(postgres.Server),
            section
        );
        await firstNode.WaitForConsoleAsync("SHOW PROBLEMS", problems => !HasAbsentNode(problems));

        static bool HasAbsentNode(string problems) =>
            problems.Contains("||1|dcp on node ha2 is absent", StringComparison.Ordinal);
    }

    private static async Task<JsonElement> GetClusterStatusAsync(ClusterHosts hosts, int node)
    {
        string[] command = [.. hosts.GetCommandPrefix(node), "python3", "-c", GetStatusScript];
        var response = (await Tool.RunAsync(command[0], command[1..])).EnsureSuccess();
        return JsonElement.Parse(response.Output).GetProperty("cluster");
    }
}
