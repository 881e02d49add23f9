using System.Net.Sockets;
using Dcp.Workload.Database;
using Npgsql;

namespace Dcp.SystemTests.Support.Patroni;

/// <summary>
/// Three PostgreSQL under Patroni, with one etcd, on one machine: each host is an address of the loopback network, so
/// that all have the same ports, as on hosts of their own. It goes away with the test.
/// </summary>
public sealed class PatroniCluster : IAsyncDisposable
{
    private static readonly string[] s_hostNames = ["a", "b", "c"];

    private readonly GuardedProcess _etcd;

    private PatroniCluster(GuardedProcess etcd, PatroniHost[] hosts, int port, int restPort)
    {
        _etcd = etcd;
        Hosts = hosts;
        Port = port;
        RestPort = restPort;
    }

    public IReadOnlyList<PatroniHost> Hosts { get; }

    /// <summary>PostgreSQL's port on each host.</summary>
    public int Port { get; }

    /// <summary>The port of Patroni's health checks on each host.</summary>
    public int RestPort { get; }

    /// <summary>
    /// Starts a primary and two standbys, and creates the database app. Skips the test if Patroni or etcd is missing.
    /// </summary>
    public static async Task<PatroniCluster> StartAsync()
    {
        var patroniPath = PostgresPrograms.FindOnPath("patroni");
        var etcdPath = PostgresPrograms.FindOnPath("etcd");
        Assert.SkipWhen(patroniPath is null || etcdPath is null, "patroni and etcd are not on the PATH");
        var (etcdClientPort, etcdPeerPort, port, restPort) = (
            Ports.Reserve(),
            Ports.Reserve(),
            Ports.Reserve(),
            Ports.Reserve()
        );
        var account = UnixAccount.ForDatabase();
        var etcdProcess = await GuardedProcess.StartAsync(
            GuardedProcess.CreateDirectory("dcp-test-etcd-"),
            account,
            "TERM",
            TimeSpan.FromSeconds(10),
            [
                etcdPath!,
                "--data-dir=data",
                // With etcd's v3 API, Patroni 3.0 returns the leader lock to a frozen primary that resumes, which loses
                // the new primary's rows.
                "--enable-v2=true",
                $"--listen-client-urls=http://127.0.0.1:{etcdClientPort}",
                $"--advertise-client-urls=http://127.0.0.1:{etcdClientPort}",
                $"--listen-peer-urls=http://127.0.0.1:{etcdPeerPort}",
                $"--initial-advertise-peer-urls=http://127.0.0.1:{etcdPeerPort}",
                $"--initial-cluster=default=http://127.0.0.1:{etcdPeerPort}",
            ]
        );
        List<PatroniHost> hosts = [];
        PatroniCluster? cluster = null;
        try
        {
            await WaitUntilAsync("etcd answers", () => Ports.IsListeningAsync(etcdClientPort));
            foreach (var (i, name) in s_hostNames.Index())
                hosts.Add(
                    await PatroniHost.StartAsync(
                        patroniPath!,
                        name,
                        $"127.0.0.{11 + i}",
                        port,
                        restPort,
                        etcdClientPort
                    )
                );
            cluster = new PatroniCluster(etcdProcess, [.. hosts], port, restPort);
            await cluster.WaitUntilHealthyAsync();
            await using var connection = await (await cluster.WaitForPrimaryAsync()).ConnectAsync();
            await connection.ExecuteAsync("create database app");
            return cluster;
        }
        catch
        {
            await (cluster ?? new PatroniCluster(etcdProcess, [.. hosts], port, restPort)).DisposeAsync();
            throw;
        }
    }

    /// <summary>The host that Patroni says is the primary, or null.</summary>
    public async Task<PatroniHost?> FindPrimaryAsync()
    {
        foreach (var host in Hosts)
        {
            if (await host.HasRoleAsync("primary"))
                return host;
        }

        return null;
    }

    /// <summary>Waits until there is a primary.</summary>
    public Task<PatroniHost> WaitForPrimaryAsync() => WaitForNewPrimaryAsync(null);

    /// <summary>Waits until there is a primary that is not this host.</summary>
    public async Task<PatroniHost> WaitForNewPrimaryAsync(PatroniHost? oldPrimary)
    {
        PatroniHost? currentPrimary = null;
        await WaitUntilAsync("there is a new primary", async () =>
            (currentPrimary = await FindPrimaryAsync()) is not null && !ReferenceEquals(currentPrimary, oldPrimary)
        );
        return currentPrimary!;
    }

    /// <summary>Waits until one host is the primary and all others stream from it.</summary>
    public Task WaitUntilHealthyAsync() =>
        WaitUntilAsync(
            "the cluster is whole",
            async () =>
            {
                if (await FindPrimaryAsync() is not { } primary)
                    return false;
                await using var connection = await primary.ConnectAsync();
                return await connection.ScalarAsync(
                        "select count(*) from pg_stat_replication where state = 'streaming'"
                    ) == $"{Hosts.Count - 1}";
            },
            () => string.Join('\n', Hosts.Select(host => $"{host.Name}: {host.Log}"))
        );

    /// <summary>Waits until all standbys have replayed what the primary has written up to now.</summary>
    public async Task WaitUntilReplayedAsync()
    {
        await using var connection = await (await WaitForPrimaryAsync()).ConnectAsync();
        var walPosition = await connection.ScalarAsync("select pg_current_wal_insert_lsn()");
        await WaitUntilAsync("all standbys have replayed the writes", async () =>
            await connection.ScalarAsync(
                $"select count(*) from pg_stat_replication where replay_lsn >= '{walPosition}'"
            ) == $"{Hosts.Count - 1}"
        );
    }

    /// <summary><c>patronictl switchover</c> to any standby.</summary>
    public async Task SwitchOverAsync(PatroniHost currentPrimary) =>
        (
            await Tool.RunAsync(
                "patronictl",
                ["-c", currentPrimary.ConfigFile, "switchover", "--master", currentPrimary.Name, "--force"],
                environment: new Dictionary<string, string> { ["LC_ALL"] = "C.UTF-8" }
            )
        ).EnsureSuccess();

    public async ValueTask DisposeAsync()
    {
        foreach (var host in Hosts)
            await host.DisposeAsync();
        await _etcd.DisposeAsync();
    }

    internal static Task WaitUntilAsync(string description, Func<Task<bool>> condition, Func<string>? getLog = null) =>
        Eventually.TrueAsync(
            async () =>
            {
                try
                {
                    return await condition();
                }
                catch (Exception e) when (e is NpgsqlException or SocketException or HttpRequestException)
                {
                    return false;
                }
            },
            getLog,
            seconds: 180,
            source: description
        );
}
