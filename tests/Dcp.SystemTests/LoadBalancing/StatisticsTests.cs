using System.Net;
using System.Net.Sockets;
using System.Text;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.LoadBalancing;

/// <summary>
/// Compares HAProxy's statistics with dcp's after the same traffic: every stable column of HAProxy, row by row. Values
/// that depend on time or on the machine must be numbers; all others must be equal.
/// </summary>
public sealed class StatisticsTests(PostgresFixture postgres) : IDisposable
{
    /// <summary>Numbers that differ from one run to the next.</summary>
    private static readonly HashSet<string> s_variableColumns =
    [
        "smax",
        "rate",
        "rate_max",
        "conn_rate",
        "conn_rate_max",
        "lastchg",
        "downtime",
        "check_duration",
        "agent_duration",
        "qtime",
        "ctime",
        "ttime",
        "qtime_max",
        "ctime_max",
        "ttime_max",
        "need_conn_est",
    ];

    private readonly TcpListener _targetListener = new(IPAddress.Loopback, 0);

    private int TargetPort => ((IPEndPoint)_targetListener.LocalEndpoint).Port;

    public void Dispose() => _targetListener.Dispose();

    [Fact]
    public async Task Every_column_matches_HAProxy_s()
    {
        _targetListener.Start();
        var closedPort = Ports.Reserve();
        await using GreetingServer agent = new("up ready\n") { ClosesAfterGreeting = true };
        await using var balancers = await BalancerPair.StartAsync(
            $$"""
            global
              maxconn 500
            defaults
              mode tcp
              timeout connect 600s
              timeout client 600s
              timeout server 600s
              timeout queue 600s
              timeout check 60s
              option redispatch 1
              retries 2
            listen plain
              bind 127.0.0.1:{plain}
              server one 127.0.0.1:{{TargetPort}} weight 3
            listen moved
              bind 127.0.0.1:{moved}
              balance roundrobin
              server gone 127.0.0.1:{{closedPort}}
              server there 127.0.0.1:{{TargetPort}}
            listen lost
              bind 127.0.0.1:{lost}
              retries 0
              server gone 127.0.0.1:{{closedPort}}
            listen down
              bind 127.0.0.1:{down}
              server gone 127.0.0.1:{{closedPort}} check inter 200 fall 1 rise 4
            listen checked
              bind 127.0.0.1:{checked}
              balance leastconn
              option pgsql-check user {{Users.Trust}}
              server first 127.0.0.1:{{postgres.Port}} check inter 2s weight 5
              server spare 127.0.0.1:{{postgres.Port}} check inter 2s backup
              server told 127.0.0.1:{{postgres.Port}} agent-check agent-port {{agent.Port}} agent-inter 2s
            listen proxied
              bind 127.0.0.1:{proxied} accept-proxy
              server one 127.0.0.1:{{TargetPort}}
            listen queue
              bind 127.0.0.1:{queue}
              server one 127.0.0.1:{{TargetPort}} maxconn 1
            """,
            "plain",
            "moved",
            "lost",
            "down",
            "checked",
            "proxied",
            "queue"
        );
        List<IDisposable> openConnections = [];
        foreach (var balancer in balancers.Balancers)
        {
            await balancer.GetStatsAsync(rows =>
                rows["down/gone"]["status"] == "DOWN"
                && rows["checked/first"]["check_status"] == "L7OK"
                && rows["checked/spare"]["check_status"] == "L7OK"
                && rows["checked/told"]["agent_status"] == "L7OK"
            );
            await RunSessionAsync(balancer, "plain", pair => pair.Client.Dispose());
            await RunSessionAsync(balancer, "plain", pair => pair.Server.Dispose());
            await RunSessionAsync(balancer, "plain", pair => Reset(pair.Client));
            await RunSessionAsync(balancer, "plain", pair => Reset(pair.Server));
            await RunSessionAsync(balancer, "moved", pair => pair.Client.Dispose());
            await AssertRejectedAsync(balancer["lost"]);
            await AssertRejectedAsync(balancer["down"]);
            await AssertRejectedAsync(balancer["proxied"], "no header\r\n");
            await balancer.GetStatsAsync(rows => rows["proxied/FRONTEND"]["scur"] == "0");
            using (var client = await SocketPair.ConnectAsync(balancer["proxied"]))
            {
                await client.SendAsync("PROXY TCP4 192.0.2.1 192.0.2.2 1 2\r\nq"u8.ToArray());
                using var server = await _targetListener.AcceptSocketAsync(TestContext.Current.CancellationToken);
                Assert.Equal("q", await SocketPair.ReadEventAsync(server));
            }

            openConnections.Add(await SocketPair.OpenAsync(balancer["queue"], _targetListener));
            openConnections.Add(await SocketPair.ConnectAsync(balancer["queue"]));
        }

        try
        {
            await Eventually.MatchAsync(
                async () =>
                    FindDifferences(await balancers.Haproxy.GetStatsAsync(), await balancers.Dcp.GetStatsAsync()),
                differences => differences.Count == 0
            );
        }
        finally
        {
            openConnections.ForEach(socket => socket.Dispose());
        }
    }

    /// <summary>Opens a session, ends it with an action, and waits until the balancer no longer counts it.</summary>
    private async Task RunSessionAsync(Balancer balancer, string proxy, Action<SocketPair> endSession)
    {
        using (var pair = await SocketPair.OpenAsync(balancer[proxy], _targetListener))
            endSession(pair);
        await balancer.GetStatsAsync(rows =>
            rows[$"{proxy}/BACKEND"]["scur"] == "0" && rows[$"{proxy}/FRONTEND"]["scur"] == "0"
        );
    }

    /// <summary>Asserts that the balancer closes a client instead of forwarding it.</summary>
    private static async Task AssertRejectedAsync(int port, string payload = "")
    {
        using var client = await SocketPair.ConnectAsync(port);
        if (payload.Length > 0)
            await client.SendAsync(Encoding.ASCII.GetBytes(payload));
        Assert.Contains(await SocketPair.ReadEventAsync(client), (string[])["end", "reset"]);
    }

    private static void Reset(Socket socket)
    {
        socket.LingerState = new LingerOption(true, 0);
        socket.Dispose();
    }

    private static List<string> FindDifferences(
        IReadOnlyDictionary<string, IReadOnlyDictionary<string, string>> haproxyStats,
        IReadOnlyDictionary<string, IReadOnlyDictionary<string, string>> dcpStats
    )
    {
        List<string> differences = [];
        foreach (var (row, cells) in haproxyStats)
        {
            if (row.StartsWith("statistics", StringComparison.Ordinal))
                continue;
            foreach (var (column, haproxyValue) in cells.TakeWhile(cell => cell.Key != "-"))
            {
                var dcpValue = dcpStats[row][column];
                if (!IsEquivalent(row, column, haproxyValue, dcpValue))
                    differences.Add($"{row}, {column}: HAProxy says '{haproxyValue}', dcp '{dcpValue}'");
            }
        }

        return differences;
    }

    private static bool IsEquivalent(string row, string column, string haproxyValue, string dcpValue)
    {
        if (haproxyValue == dcpValue)
            return true;

        // HAProxy only shows these to trusted users (stats show-legends).
        if (column is "addr" or "algo" && haproxyValue.Length == 0)
            return true;

        // dcp describes an agent's answers in its own words.
        if (column == "last_agt")
            return haproxyValue.Length > 0 && dcpValue.Length > 0;

        // dcp has no equivalent of fullconn, HAProxy's session limit of a backend. A frontend without a maxconn is
        // limited by the number of open files.
        if (column == "slim" && row.EndsWith("BACKEND", StringComparison.Ordinal))
            return dcpValue.Length == 0;
        if (column is "slim" or "iid")
            return int.TryParse(haproxyValue, out _) && int.TryParse(dcpValue, out var number) && number > 0;

        // HAProxy counts the bytes of a session at unpredictable times, at the latest when the session is over.
        if (column is "bin" or "bout" && row.StartsWith("queue", StringComparison.Ordinal))
            return long.Parse(dcpValue) >= 0;
        if (column == "lastsess")
            return long.Parse(haproxyValue) >= 0 && long.Parse(dcpValue) >= 0;
        return s_variableColumns.Contains(column)
            && long.TryParse(haproxyValue, out _)
            && long.TryParse(dcpValue, out var value)
            && value >= 0;
    }
}
