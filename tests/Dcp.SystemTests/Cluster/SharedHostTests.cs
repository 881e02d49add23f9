using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cluster;

/// <summary>A lab in which an administrator and other programs change addresses and Pacemaker's settings.</summary>
public sealed class SharedHostTests
{
    private const string Psql = "$(ls /usr/lib/postgresql/*/bin/psql | tail -n 1) -At -U app";
    private const string Address = "10.77.0.100";
    private const string HasAddress = $"ip -o address show to {Address} | grep .";
    private const string RemoveAddress = $"ip address delete {Address}/24 dev eth0";
    private const string Settle = "timeout 100 crm_resource --wait";
    private const string SetVipMeta = "crm_resource --resource vip1 --meta --set-parameter";

    /// <summary>A client of the VIP takes a lock, and stays idle in its transaction.</summary>
    private const string HoldLock = $$"""
        exec </dev/null >/dev/null 2>&1
        { echo 'begin; select pg_advisory_xact_lock(1);'; sleep 900; } | {{Psql}} -h {{Address}} -p 6432 app &
        """;

    /// <summary>Each command keeps vip1 from leaving ha1.</summary>
    private static readonly (string Command, string Problem)[] s_obstacles =
    [
        ("crm_resource --resource vip1 --ban --node ha2", "is banned from ha2"),
        ("crm_resource --resource vip1 --ban --node ha2 --lifetime PT1H", "is banned from ha2"),
        (
            """cibadmin --create --scope constraints --xml-text '<rsc_location id="mine" rsc="vip1" node="ha2" score="-INFINITY"/>'""",
            "is banned from ha2 by mine"
        ),
        ($"{SetVipMeta} is-managed --parameter-value false", "is unmanaged"),
        ($"{SetVipMeta} maintenance --parameter-value true", "is unmanaged"),
        ("crm_resource --resource pooler --meta --set-parameter is-managed --parameter-value false", "is unmanaged"),
        ("crm_attribute --node ha2 --name maintenance --update on", "ha2 is in maintenance mode"),
        ("crm_attribute --node ha1 --name maintenance --update on", "ha1 is in maintenance mode"),
        ("crm_resource --resource pooler-clone --ban --node ha2", "it is banned by"),
    ];

    [Fact]
    public async Task Status_names_each_obstacle_to_a_failover_and_its_remedy_works()
    {
        await using var lab = await LabScope.UpAsync();
        await lab.RunScriptAsync("ha1", "$DCP cluster move vip1 ha1");

        foreach (var (command, problem) in s_obstacles)
        {
            await lab.RunScriptAsync("ha1", $"{command}; {Settle}");
            var restart = await lab.RunDcpAsync("ha1", "cluster", "restart");
            Assert.True(restart.ExitCode == 1, $"{command}: {restart.Output}{restart.Error}");
            await RunRemedyAsync(lab, problem);
        }

        foreach (
            var (option, value) in ((string, string)[])[("stonith-enabled", "false"), ("no-quorum-policy", "ignore")]
        )
        {
            var problem = value == "false" ? "fencing is disabled" : "no-quorum-policy is ignore";

            // The option is then in two property sets, as crmsh leaves it.
            await lab.RunScriptAsync(
                "ha1",
                $"crm_attribute --set-name cib-bootstrap-options --name {option} --update {value}"
            );
            await RunRemedyAsync(lab, problem);
            await lab.RunScriptAsync("ha1", $"crm_attribute --name {option} --update {value}");
            await RunRemedyAsync(lab, problem);
        }

        await lab.RunScriptAsync("ha1", HasAddress);
    }

    [Fact]
    public async Task A_removed_address_returns_twice_then_moves_without_its_locks_and_is_left_alone_if_unmanaged()
    {
        await using var lab = await LabScope.UpAsync();

        // ha1 wins a tie, so only a VIP on ha2 shows that Pacemaker has not placed it again.
        await lab.RunScriptAsync("ha1", $"$DCP cluster move vip1 ha2; {Settle}");
        await lab.RunScriptAsync("client", HoldLock);
        await WaitForLocksAsync(lab, 1);

        await lab.RunScriptAsync(
            "ha2",
            $"""
            for _ in 1 2; do
                {RemoveAddress}
                until {HasAddress}; do attrd_updater --name load --update "$(date +%N)"; sleep 0.1; done
            done
            {Settle}; {HasAddress}; crm_failcount --query --resource vip1 | grep value=0
            """
        );
        await WaitForLocksAsync(lab, 1);

        await lab.RunScriptAsync("ha2", RemoveAddress);
        await lab.WaitForScriptAsync("ha1", HasAddress);
        await lab.RunScriptAsync("ha2", $"! {HasAddress}");
        await WaitForLocksAsync(lab, 0);
        await RunRemedyAsync(lab, $"it has failed on ha2 (another program keeps removing {Address}");

        await lab.RunScriptAsync("ha1", $"{SetVipMeta} is-managed --parameter-value false; {Settle}; {RemoveAddress}");
        await lab.WaitForScriptAsync(
            "ha1",
            "grep 'not added again: the VIP is unmanaged' /var/log/pacemaker/pacemaker.log"
        );
        await lab.RunScriptAsync("ha2", $"ip address add {Address}/24 dev eth0");
        await RunRemedyAsync(lab, "vip1 is stopped, because it is unmanaged");
        await lab.RunScriptAsync("ha1", $"! {HasAddress}");
    }

    private static Task<ToolResult> WaitForLocksAsync(LabScope lab, int count) =>
        lab.WaitForScriptAsync(
            "db",
            $"""{Psql} -h 10.77.0.200 -c "select count(*) from pg_locks where locktype = 'advisory'" app | grep -x {count}"""
        );

    /// <summary>Expects one problem, and runs its remedy as printed.</summary>
    private static async Task RunRemedyAsync(LabScope lab, string problem)
    {
        var status = await lab.RunDcpAsync("ha1", "cluster", "status");
        Assert.Equal(4, status.ExitCode);
        var line = Assert.Single(status.Output.Split('\n'), text =>
            text.StartsWith("PROBLEM", StringComparison.Ordinal)
        );
        Assert.Contains(problem, line, StringComparison.Ordinal);
        TestContext.Current.TestOutputHelper?.WriteLine(line);

        await lab.RunScriptAsync("ha1", $"{line.Split(" | ")[1]}; {Settle}");

        await lab.WaitForScriptAsync("ha1", "$DCP cluster status");
    }
}
