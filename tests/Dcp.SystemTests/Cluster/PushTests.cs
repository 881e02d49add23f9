using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cluster;

/// <summary>
/// <c>push</c>, <c>rollback</c> and <c>status</c> on real Corosync and Pacemaker, with a real fence device.
/// </summary>
public sealed class PushTests
{
    private const string ShowLimit = "$DCP admin --config /etc/dcp/dcp.ini SHOW CONFIG | grep max_client_conn";

    /// <summary>Puts a cibadmin on the PATH that logs its arguments, and then runs $AFTER.</summary>
    private const string WrapCibadmin = """
        mkdir -p /run/wrap; PATH=/run/wrap:$PATH
        printf '#!/bin/sh\necho "$*" >>/run/wrap/log\n/usr/sbin/cibadmin "$@" || exit\neval "$AFTER"\n' >/run/wrap/cibadmin
        chmod 755 /run/wrap/cibadmin
        """;

    [Fact]
    public async Task A_push_outlasts_the_death_of_a_node_and_of_the_command()
    {
        await using var lab = await LabScope.UpAsync("--nodes", "3");
        await lab.RunScriptAsync("ha1", "sed -i 's/^max_client_conn.*/max_client_conn = 777/' /etc/dcp/dcp.ini");

        // The command waits after its commit until ha3 is off.
        var push = lab.RunScriptAsync(
            "ha1",
            $"""
            {WrapCibadmin}
            export AFTER='[ $1 != --create ] || until [ -e /run/continue ]; do sleep 0.1; done'
            $DCP cluster push | tee /run/push.log
            """
        );
        await lab.WaitForScriptAsync("ha1", "grep 'valid on ha1, ha2, ha3' /run/push.log");
        (await lab.RunAsync("kill", "ha3")).EnsureSuccess();
        await lab.RunScriptAsync("ha1", "touch /run/continue");
        Assert.Contains(
            "version 1 is committed\nversion 1 is active on ha1, ha2",
            await push,
            StringComparison.Ordinal
        );
        await lab.WaitForScriptAsync("ha3", $"{ShowLimit} | grep 777");
        await lab.WaitUntilHealthyAsync();

        // The nodes also complete a change of [cluster] by themselves.
        await lab.RunScriptAsync(
            "ha2",
            $"""
            sed -i 's/^token.*/token = 4s\nvip = 10.77.0.100\/24 eth0/; s/^vip = 10.77.0.100/vip = 10.77.0.101/' /etc/dcp/dcp.ini
            {WrapCibadmin}
            AFTER='[ $1 != --modify ] || kill -KILL $PPID' $DCP cluster push || [ $? = 137 ]
            """
        );
        foreach (var host in (string[])["ha1", "ha2", "ha3"])
            await lab.WaitForScriptAsync(
                host,
                "grep 'token: 4000' /etc/corosync/corosync.conf && $DCP cluster status | grep vip2 && $DCP cluster status"
            );
    }

    [Fact]
    public async Task Status_compares_what_is_wanted_with_what_runs_and_a_rollback_restores_it()
    {
        await using var lab = await LabScope.UpAsync();
        await lab.RunScriptAsync(
            "ha1",
            """
            cd /etc/dcp
            sed -n '/^.cluster/,$p' dcp.ini >cluster.ini; sed -i '/^.cluster/,$d' dcp.ini
            echo '%include /etc/dcp/cluster.ini' >>dcp.ini
            $DCP cluster push
            sed -i 's/plug=ha2/& pcmk_password=wrong-secret/' cluster.ini
            """
        );
        await lab.WaitForScriptAsync("ha1", "$DCP cluster status | grep 'running cluster differs .* in fence-ha2 '");
        await lab.RunScriptAsync(
            "ha1",
            $"{WrapCibadmin}\n$DCP cluster push; grep replace /run/wrap/log; ! grep wrong-secret /run/wrap/log"
        );
        await lab.WaitForScriptAsync("ha2", "cibadmin --query | grep wrong-secret");

        await lab.RunScriptAsync(
            "ha2",
            "$DCP cluster rollback; cibadmin --query >/run/cib; ! grep wrong-secret /run/cib"
        );
        await lab.WaitForScriptAsync("ha1", "$DCP cluster status");

        // Only ha1 has this address.
        await lab.RunScriptAsync(
            "ha1",
            "sed -i 's/^app = .*/&\\nextra = host=10.77.0.200 user=app listen=10.77.0.1:7000/' /etc/dcp/dcp.ini; $DCP cluster push"
        );
        await lab.WaitForScriptAsync(
            "ha1",
            "$DCP cluster status | grep 'PROBLEM: dcp on ha2: .*cannot listen on 10.77.0.1:7000'"
        );
        await lab.WaitForScriptAsync("ha1", "$DCP cluster status | grep 'ha1: .* vip1'");
    }

    [Fact]
    public async Task A_trial_changes_nothing_and_follows_no_link()
    {
        await using var lab = await LabScope.UpAsync();
        await lab.RunScriptAsync(
            "ha2",
            "mkdir /run/own; echo '; private' >/run/own/a.ini; ln -s /run/own /etc/dcp/more"
        );
        await lab.RunScriptAsync(
            "ha1",
            """
            sed -i 's:^unix_socket_dir.*:unix_socket_dir = /run/elsewhere:' /etc/dcp/dcp.ini
            $DCP cluster push --dry-run | grep 'valid on ha1, ha2'
            mkdir /etc/dcp/more; echo '; pushed' >/etc/dcp/more/a.ini; echo '%include /etc/dcp/more/a.ini' >>/etc/dcp/dcp.ini
            """
        );

        var result = await lab.RunDcpAsync("ha1", "cluster", "push", "--dry-run", "--force");

        Assert.Equal(1, result.ExitCode);
        Assert.Contains("/etc/dcp/more is a symbolic link", result.Error, StringComparison.Ordinal);
        await lab.RunScriptAsync("ha2", "grep private /run/own/a.ini && [ ! -e /run/elsewhere ]");
    }

    [Fact]
    public async Task No_node_is_fenced_before_it_has_joined()
    {
        await using var lab = await LabScope.UpAsync("--nodes", "3");
        var bundle = $"{lab.Root}/cluster.tar";
        foreach (var host in (string[])["ha3", "ha2", "ha1"])
            await lab.RunScriptAsync(host, "$DCP cluster leave --force; touch /run/never-rebooted");

        await lab.RunScriptAsync("ha1", $"$DCP cluster join {bundle}");
        await lab.RunScriptAsync("ha2", $"$DCP cluster join {bundle}");

        // Pacemaker starts a VIP only after it has fenced every node that it wants to.
        await lab.WaitForStatusAsync("ha1", status =>
            status.Contains("PROBLEM: ha3 has not joined", StringComparison.Ordinal)
            && status.Contains("pooler vip1", StringComparison.Ordinal)
        );
        await lab.RunScriptAsync("ha3", $"ls /run/never-rebooted; $DCP cluster join {bundle}");
        await lab.WaitForScriptAsync(
            "ha1",
            "$DCP cluster status && cibadmin --query >/run/cib && ! grep startup-fencing /run/cib"
        );
    }
}
