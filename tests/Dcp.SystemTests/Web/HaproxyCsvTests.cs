using Dcp.SystemTests.LoadBalancing;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Web;

/// <summary>
/// Compares dcp's <c>;csv</c> with that of the distribution's HAProxy, with the same frontend and servers.
/// </summary>
public sealed class HaproxyCsvTests(PostgresFixture postgres)
{
    [Fact]
    public async Task Column_order_and_row_values_match_HAProxy_s()
    {
        var (haproxyPort, dcpPort, closedPort) = (Ports.Reserve(), Ports.Reserve(), Ports.Reserve());
        await using var haproxy = await HaproxyProcess.StartAsync(
            $"""
            defaults
              mode tcp
              timeout connect 1s
              timeout client 10s
              timeout server 10s
            frontend stats
              mode http
              bind 127.0.0.1:{haproxyPort}
              stats enable
              stats uri /
              stats show-legends
            listen in
              bind 127.0.0.1:{Ports.Reserve()}
              balance leastconn
              server up 127.0.0.1:{postgres.Port} check inter 500 fall 1 weight 7
              server down 127.0.0.1:{closedPort} check inter 500 fall 1
              server unchecked 127.0.0.1:{postgres.Port} backup
            """,
            haproxyPort
        );
        var config = PoolerConfig.For(postgres.Server);
        config.ExtraSections = $"""
            [frontend in]
            bind = 127.0.0.1:{Ports.Reserve()}
            balance = leastconn
            server up = 127.0.0.1:{postgres.Port} check inter=500 fall=1 weight=7
            server down = 127.0.0.1:{closedPort} check inter=500 fall=1
            server unchecked = 127.0.0.1:{postgres.Port} backup
            [web]
            listen = 127.0.0.1:{dcpPort}
            """;
        await using var pooler = await DcpProcess.StartAsync(config);
        await pooler.WaitForLogAsync("(web)");
        Dictionary<string, int> ports = [];
        var haproxyStats = await new Balancer("HAProxy", ports, haproxyPort, () => haproxy.Log, haproxy).GetStatsAsync(
            HaveChecksRun
        );
        var dcpStats = await new Balancer("dcp", ports, dcpPort, () => pooler.Log, pooler).GetStatsAsync(HaveChecksRun);

        string[] dcpColumns = [.. dcpStats["in/up"].Keys];
        Assert.Equal(haproxyStats["in/up"].Keys.Take(dcpColumns.Length), dcpColumns);
        string[] comparedColumns =
        [
            "pxname",
            "svname",
            "scur",
            "stot",
            "status",
            "weight",
            "act",
            "bck",
            "pid",
            "sid",
            "type",
            "check_status",
            "check_rise",
            "check_fall",
            "addr",
            "mode",
        ];
        foreach (var serverName in (string[])["up", "down", "unchecked"])
        {
            foreach (var column in comparedColumns)
            {
                if (serverName == "unchecked" && column.StartsWith("check", StringComparison.Ordinal))
                    continue;
                Assert.True(
                    haproxyStats[$"in/{serverName}"][column] == dcpStats[$"in/{serverName}"][column],
                    $"{serverName}, {column}: HAProxy says '{haproxyStats[$"in/{serverName}"][column]}', dcp '{dcpStats[$"in/{serverName}"][column]}'"
                );
            }
        }

        foreach (
            var column in (string[])["pxname", "svname", "status", "act", "bck", "pid", "sid", "type", "mode", "algo"]
        )
            Assert.True(
                haproxyStats["in/BACKEND"][column] == dcpStats["in/BACKEND"][column],
                $"{column}: HAProxy says '{haproxyStats["in/BACKEND"][column]}', dcp '{dcpStats["in/BACKEND"][column]}'"
            );
        foreach (var column in (string[])["pxname", "svname", "status", "pid", "sid", "type", "mode"])
            Assert.True(
                haproxyStats["in/FRONTEND"][column] == dcpStats["in/FRONTEND"][column],
                $"{column}: HAProxy says '{haproxyStats["in/FRONTEND"][column]}', dcp '{dcpStats["in/FRONTEND"][column]}'"
            );
    }

    /// <summary>Health checks have found one server up and the other one down.</summary>
    private static bool HaveChecksRun(IReadOnlyDictionary<string, IReadOnlyDictionary<string, string>> rows) =>
        rows["in/up"]["status"] == "UP"
        && rows["in/up"]["check_status"] == "L4OK"
        && rows["in/down"]["status"] == "DOWN";
}
