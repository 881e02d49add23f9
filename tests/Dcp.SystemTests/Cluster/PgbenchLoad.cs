using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cluster;

/// <summary>Clients that stay connected to the VIP. pgbench ends with an error if any of them gets one.</summary>
internal static class PgbenchLoad
{
    internal static async Task StartAsync(RunbookHosts hosts)
    {
        await hosts.DatabaseHost.RunAsync(
            "echo 'select 1' >/run/query; systemd-run --unit=load --remain-after-exit --setenv=PGPASSWORD=secret "
                + $"/usr/lib/postgresql/*/bin/pgbench -n -c 120 -R 30 -T 3600 -P 1 -f /run/query -h {RunbookHosts.Vip} -p 6432 -U app app"
        );
        await Eventually.MatchAsync(
            () => ReadLogAsync(hosts),
            log => log.Contains("progress", StringComparison.Ordinal),
            seconds: 180
        );
    }

    internal static async Task StopAsync(RunbookHosts hosts)
    {
        await hosts.DatabaseHost.RunAsync("systemctl kill --signal=ALRM load");
        var log = await Eventually.MatchAsync(
            () => ReadLogAsync(hosts),
            log => log.Contains("tps = ", StringComparison.Ordinal)
        );
        TestContext.Current.TestOutputHelper?.WriteLine(
            log[log.IndexOf("transaction type", StringComparison.Ordinal)..]
        );
        Assert.DoesNotMatch("error|aborted", log);
    }

    private static Task<string> ReadLogAsync(RunbookHosts hosts) =>
        hosts.DatabaseHost.RunAsync("journalctl -u load -o cat");
}
