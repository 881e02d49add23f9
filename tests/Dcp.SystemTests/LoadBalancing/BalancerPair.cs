using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.LoadBalancing;

/// <summary>
/// HAProxy with an haproxy.cfg, and dcp with the <c>dcp import</c> translation of that file, on other ports. Tests run
/// the same steps against both.
/// </summary>
internal sealed class BalancerPair : IAsyncDisposable
{
    private readonly string _directory;

    private BalancerPair(string directory, Balancer haproxy, Balancer dcp, ToolResult importResult)
    {
        _directory = directory;
        Haproxy = haproxy;
        Dcp = dcp;
        ImportResult = importResult;
    }

    internal Balancer Haproxy { get; }

    internal Balancer Dcp { get; }

    /// <summary>Result of the import; the translation is <see cref="ToolResult.Output"/>.</summary>
    internal ToolResult ImportResult { get; }

    internal IEnumerable<Balancer> Balancers => [Haproxy, Dcp];

    /// <param name="configText">An haproxy.cfg with placeholders for ports: <c>{in}</c> and the other names. HAProxy's
    /// statistics are added.</param>
    /// <param name="portNames">Names of the port placeholders. Each balancer gets its own ports.</param>
    internal static async Task<BalancerPair> StartAsync(string configText, params string[] portNames)
    {
        var haproxyPorts = portNames.ToDictionary(name => name, _ => Ports.Reserve());
        var dcpPorts = portNames.ToDictionary(name => name, _ => Ports.Reserve());
        var (haproxyStatsPort, dcpStatsPort) = (Ports.Reserve(), Ports.Reserve());
        var directory = Directory.CreateTempSubdirectory("dcp-test-import-").FullName;
        var path = Path.Combine(directory, "haproxy.cfg");
        await File.WriteAllTextAsync(path, SubstitutePorts(configText, dcpPorts));
        var importResult = await DcpProcess.RunAsync(["import", path]);
        importResult.EnsureSuccess();

        HaproxyProcess? haproxy = null;
        try
        {
            haproxy = await HaproxyProcess.StartAsync(
                SubstitutePorts(configText, haproxyPorts)
                    + $"""

                    listen statistics-of-the-test
                      mode http
                      bind 127.0.0.1:{haproxyStatsPort}
                      timeout client 30s
                      timeout server 30s
                      timeout connect 5s
                      stats enable
                      stats uri /
                    """,
                haproxyStatsPort
            );
            PoolerConfig config = new()
            {
                ExtraSections = $"{importResult.Output}\n[web]\nlisten = 127.0.0.1:{dcpStatsPort}\n",
            };
            var pooler = await DcpProcess.StartAsync(config);
            await pooler.WaitForLogAsync("process up");
            await pooler.WaitForLogAsync("(web)");
            return new BalancerPair(
                directory,
                new Balancer("HAProxy", haproxyPorts, haproxyStatsPort, () => haproxy.Log, haproxy),
                new Balancer("dcp", dcpPorts, dcpStatsPort, () => pooler.Log, pooler),
                importResult
            );
        }
        catch
        {
            if (haproxy is not null)
                await haproxy.DisposeAsync();
            Directory.Delete(directory, recursive: true);
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Haproxy.DisposeAsync();
        await Dcp.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    private static string SubstitutePorts(string configText, Dictionary<string, int> ports) =>
        ports.Aggregate(configText, (text, port) =>
            text.Replace($"{{{port.Key}}}", $"{port.Value}", StringComparison.Ordinal)
        );
}
