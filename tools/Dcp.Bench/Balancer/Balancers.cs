namespace Dcp.Bench.Balancer;

/// <summary>Configures HAProxy and dcp in front of local ports, with typical health checks and timeouts.</summary>
/// <param name="haproxyPath">Path of the HAProxy executable.</param>
/// <param name="version">HAProxy's version.</param>
/// <param name="threads">HAProxy's thread count; 0 uses its default.</param>
internal sealed class Balancers(string haproxyPath, string version, int threads)
{
    private const int MaxConnections = 4000;

    /// <exception cref="BenchException">HAProxy is not installed.</exception>
    internal static async Task<Balancers> FindAsync(int threads, CancellationToken cancellation)
    {
        var path = BenchProgram.FindExecutable("haproxy")
            ?? throw new BenchException("HAProxy is not installed (Debian, Ubuntu: apt-get install haproxy)");
        var version = await BenchProgram.ReadFirstLineAsync(cancellation, path, "-v");
        return new Balancers(path, string.Join(' ', version.Split(' ').Take(3)), threads);
    }

    internal BenchProgram ConfigureHaproxy(params int[] targetPorts) =>
        new(
            BalancerOptions.Haproxy,
            version,
            [haproxyPath, "-db", "-f", "{directory}/haproxy.cfg"],
            (
                "haproxy.cfg",
                $$"""
                global
                    log stdout format raw daemon
                    maxconn {{MaxConnections}}
                    {{(threads > 0 ? $"nbthread {threads}" : "")}}
                defaults
                    log     global
                    mode    tcp
                    option  tcplog
                    timeout connect 5s
                    timeout client  180s
                    timeout server  180s
                    option  tcpka
                frontend pgsql_in
                    bind 127.0.0.1:{port}
                    default_backend pgb_pool
                backend pgb_pool
                    balance leastconn
                    option  tcp-check
                    default-server inter 2s fall 3 rise 2 fastinter 1s
                {{string.Join(
                    '\n',
                    targetPorts.Select((target, i) => $"    server pgb{i + 1} 127.0.0.1:{target} check")
                )}}

                """
            )
        );

    internal static BenchProgram ConfigureDcp(params int[] targetPorts) =>
        DcpExecutable.CreateServeProgram(
            (
                "dcp.ini",
                $$"""
                [pgbouncer]
                unix_socket_dir =
                [frontend pgsql_in]
                bind = 127.0.0.1:{port}
                balance = leastconn
                timeout connect = 5s
                timeout client = 180s
                timeout server = 180s
                default_server = inter=2s fall=3 rise=2 fastinter=1s
                {{string.Join(
                    '\n',
                    targetPorts.Select((target, i) => $"server pgb{i + 1} = 127.0.0.1:{target} check")
                )}}

                """
            )
        );
}
