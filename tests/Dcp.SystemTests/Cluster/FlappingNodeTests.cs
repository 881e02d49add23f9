using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cluster;

/// <summary>Pacemaker's shared delay, with the real daemons.</summary>
[Trait("Category", "Slow")]
public sealed class FlappingNodeTests
{
    private const string Route = "unreachable 10.77.0.200";

    [Fact]
    public async Task A_VIP_leaves_a_node_without_a_database_while_a_third_node_flaps()
    {
        await using var lab = await LabScope.UpAsync("--nodes", "3");
        (await lab.RunDcpAsync("ha1", "cluster", "move", "vip1", "ha1")).EnsureSuccess();
        var flap = $"while :; do for verb in add delete; do ip route $verb {Route}; sleep 3; done; done";

        (await lab.ExecAsync("ha2", "sh", "-c", $"({flap}) >/dev/null 2>&1 &")).EnsureSuccess();
        (await lab.ExecAsync("ha1", "sh", "-c", $"ip route add {Route}")).EnsureSuccess();

        await Eventually.MatchAsync(lab.GetVipHoldersAsync, holders => holders.ContainsValue("ha3"), seconds: 180);
    }
}
