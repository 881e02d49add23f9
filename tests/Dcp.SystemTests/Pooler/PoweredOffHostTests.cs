using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Pooler;

/// <summary>
/// A host that is switched off answers no ARP request. The kernel then reports "host unreachable" for each packet,
/// which keeps the pauses between its retransmissions short.
/// </summary>
public sealed class PoweredOffHostTests
{
    /// <summary>dcp and its client have network namespaces of their own, and the database a Unix socket.</summary>
    private const string Script = """
        set -e; mount -t tmpfs tmpfs /run; cd /run
        ip netns add client; ip link add node up type veth peer eth0 netns client
        ip address add 10.9.9.1/24 dev node; ip link set lo up
        ip -n client address add 10.9.9.2/24 dev eth0; ip -n client link set eth0 up
        printf '[databases]\n* = host=%s port=%s user=%s\n' "$PGHOST" "$PGPORT" "$PGUSER" >dcp.ini
        printf '[pgbouncer]\nlisten_addr = *\nauth_type = any\nunix_socket_dir = /run\n' >>dcp.ini
        printf 'tcp_keepidle = 30\ntcp_keepintvl = 10\ntcp_keepcnt = 3\n' >>dcp.ini
        "$DCP" serve dcp.ini &
        until [ -S .s.PGSQL.6432 ]; do sleep 0.05; done
        ip netns exec client psql -h 10.9.9.1 -p 6432 -c 'begin; select pg_advisory_xact_lock(1), pg_sleep(5)' &
        until psql -Atc "select objid from pg_locks where locktype = 'advisory'" | grep -q 1; do sleep 0.05; done
        ip -n client address flush dev eth0; ip neighbour flush dev node
        psql -Atc "select pg_advisory_lock(1), 'released'"
        ip neighbour show dev node
        """;

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_powered_off_client_with_output_in_flight_frees_its_locks()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "network namespaces need root");
        await using var server = await PostgresServer.StartAsync();

        var result = await Tool.RunAsync(
            "unshare",
            ["--net", "--mount-proc", "--pid", "--fork", "--kill-child", "sh", "-c", Script],
            environment: new Dictionary<string, string>
            {
                ["DCP"] = await DcpBinary.GetPathAsync(),
                ["PGHOST"] = server.SocketDirectory,
                ["PGPORT"] = $"{server.Port}",
                ["PGUSER"] = Users.Admin,
                ["PGPASSWORD"] = Users.All[Users.Admin],
                ["PGDATABASE"] = "app",
            }
        );

        Assert.Contains("released", result.Output, StringComparison.Ordinal);
        Assert.Matches("10.9.9.2 +(FAILED|INCOMPLETE)", result.Output);
        Assert.Contains("client host is not responding: tcp_keepidle", result.Error, StringComparison.Ordinal);
    }
}
