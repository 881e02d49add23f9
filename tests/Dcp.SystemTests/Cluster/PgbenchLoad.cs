using Dcp.SystemTests.Packaging;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cluster;

/// <summary>Clients that stay connected. pgbench ends with an error if any of them gets one.</summary>
internal static class PgbenchLoad
{
    private const string LogFile = "/run/load.log";

    internal static Task StartAsync(RunbookHosts hosts) =>
        StartAsync(hosts.DatabaseHost, $"-c 120 -h {RunbookHosts.Vip} -p 6432 -U app app");

    internal static Task StopAsync(RunbookHosts hosts) => StopAsync(hosts.DatabaseHost);

    /// <param name="arguments">pgbench's arguments for the clients and their connections.</param>
    internal static async Task StartAsync(DebianHost host, string arguments)
    {
        await host.RunAsync(
            $"echo 'select 1' >/run/query; : >{LogFile}; "
                + $"systemd-run --unit=load --remain-after-exit -E PGPASSWORD=secret -p StandardOutput=file:{LogFile} "
                + $"/usr/lib/postgresql/*/bin/pgbench -n -R 30 -T 3600 -P 1 -f /run/query {arguments}"
        );
        await Eventually.MatchAsync(
            () => ReadLogAsync(host),
            log => log.Contains("progress", StringComparison.Ordinal),
            seconds: 180
        );
    }

    internal static async Task StopAsync(DebianHost host)
    {
        await host.RunAsync("systemctl kill --signal=ALRM load");
        var log = await Eventually.MatchAsync(
            () => ReadLogAsync(host),
            log => log.Contains("tps = ", StringComparison.Ordinal)
        );
        TestContext.Current.TestOutputHelper?.WriteLine(
            log[log.IndexOf("transaction type", StringComparison.Ordinal)..]
        );
        Assert.DoesNotMatch("error|aborted", log);
        await host.RunAsync("systemctl stop load");
    }

    private static Task<string> ReadLogAsync(DebianHost host) => host.RunAsync($"cat {LogFile}");
}
