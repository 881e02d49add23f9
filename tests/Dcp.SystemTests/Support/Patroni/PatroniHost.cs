using System.Globalization;
using Dcp.Workload.Database;
using Npgsql;

namespace Dcp.SystemTests.Support.Patroni;

/// <summary>Patroni and its PostgreSQL on one host of a <see cref="PatroniCluster"/>, to be frozen or killed.</summary>
public sealed class PatroniHost : IAsyncDisposable
{
    // Ends both, whatever their state: Patroni stops its PostgreSQL, which would continue to run if Patroni was killed.
    private const string SupervisorScript = """
        end=
        trap 'end=1' TERM
        "$@" & patroni=$!
        while [ -z "$end" ]; do sleep 1 & wait $!; done
        postmaster=$(head -n 1 data/postmaster.pid 2>/dev/null)
        for pid in $patroni $postmaster; do
            kill -CONT "$pid" 2>/dev/null
            pkill -CONT -P "$pid" 2>/dev/null
        done
        kill "$patroni" 2>/dev/null
        wait "$patroni"
        [ -z "$postmaster" ] || kill -QUIT "$postmaster" 2>/dev/null
        while [ -n "$postmaster" ] && kill -0 "$postmaster" 2>/dev/null; do sleep 0.1; done
        exit 0
        """;

    private static readonly HttpClient s_http = new() { Timeout = TimeSpan.FromSeconds(2) };

    private readonly GuardedProcess _process;
    private readonly int _port;
    private readonly int _restPort;

    private PatroniHost(GuardedProcess process, string name, string address, int port, int restPort)
    {
        _process = process;
        Name = name;
        Address = address;
        _port = port;
        _restPort = restPort;
    }

    public string Name { get; }

    public string Address { get; }

    public string ConfigFile => Path.Combine(_process.Directory, "patroni.yml");

    /// <summary>The last log lines of Patroni and PostgreSQL.</summary>
    public string Log => string.Join('\n', File.ReadLines(Path.Combine(_process.Directory, "log")).TakeLast(20));

    internal static async Task<PatroniHost> StartAsync(
        string patroniPath,
        string name,
        string address,
        int port,
        int restPort,
        int etcdPort
    )
    {
        var directory = GuardedProcess.CreateDirectory("dcp-test-patroni-");
        await File.WriteAllTextAsync(
            Path.Combine(directory, "patroni.yml"),
            FormatConfig(directory, name, address, port, restPort, etcdPort)
        );
        var process = await GuardedProcess.StartAsync(
            directory,
            UnixAccount.ForDatabase(),
            "TERM",
            TimeSpan.FromSeconds(30),
            ["sh", "-c", SupervisorScript, "dcp-test-patroni", patroniPath, "patroni.yml"]
        );
        return new PatroniHost(process, name, address, port, restPort);
    }

    /// <summary>Patroni's health check of that name passes.</summary>
    public async Task<bool> HasRoleAsync(string role)
    {
        try
        {
            using var response = await s_http.GetAsync(
                new Uri($"http://{Address}:{_restPort}/{role}"),
                TestContext.Current.CancellationToken
            );
            return response.IsSuccessStatusCode;
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            return false;
        }
    }

    /// <summary>Connects directly, as the superuser.</summary>
    public async Task<NpgsqlConnection> ConnectAsync(string database = "postgres")
    {
        NpgsqlConnection connection = new(
            new NpgsqlConnectionStringBuilder(Connections.GetConnectionString(_port, database, Users.Admin))
            {
                Host = Address,
                Timeout = 5,
            }.ConnectionString
        );
        await connection.OpenAsync(TestContext.Current.CancellationToken);
        return connection;
    }

    /// <summary>Stops or resumes the whole host.</summary>
    public void Freeze(bool isFrozen)
    {
        foreach (var pid in (int[])[.. GetPatroniPids(), .. GetPostgresPids()])
            Signals.Send(pid, isFrozen ? Signals.Stop : Signals.Cont);
    }

    /// <summary>Stops or resumes only the postmaster: new sessions are impossible, existing ones continue.</summary>
    public void FreezePostmaster(bool isFrozen) =>
        Signals.Send(GetPostmasterPid(), isFrozen ? Signals.Stop : Signals.Cont);

    /// <summary>Stops or resumes WAL replay on a standby, which continues to receive WAL.</summary>
    public void FreezeReplay(bool isFrozen)
    {
        foreach (var pid in GetPostgresPids())
        {
            if (Processes.GetCommandLine(pid).Contains("startup", StringComparison.Ordinal))
                Signals.Send(pid, isFrozen ? Signals.Stop : Signals.Cont);
        }
    }

    /// <summary>Kills Patroni and PostgreSQL, as a power cut would.</summary>
    public void Kill()
    {
        foreach (var pid in (int[])[.. GetPatroniPids(), .. GetPostgresPids()])
            Signals.Send(pid, Signals.Kill);
    }

    /// <summary>Stops PostgreSQL, and makes each start fail. Patroni keeps answering.</summary>
    public void BreakPostgres()
    {
        File.AppendAllText(
            Path.Combine(_process.Directory, "data", "postgresql.auto.conf"),
            "shared_preload_libraries = 'missing'\n"
        );
        Signals.Send(GetPostmasterPid(), Signals.Int);
    }

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    /// <summary>Finds Patroni among the supervisor script's children, which include <c>sleep</c>.</summary>
    private IEnumerable<int> GetPatroniPids() =>
        Processes
            .GetChildren(_process.Pid)
            .Where(pid => Processes.GetCommandLine(pid).Contains("patroni", StringComparison.Ordinal));

    private int[] GetPostgresPids()
    {
        var postmasterPid = GetPostmasterPid();
        return [postmasterPid, .. Processes.GetChildren(postmasterPid)];
    }

    private int GetPostmasterPid() =>
        int.Parse(
            File.ReadLines(Path.Combine(_process.Directory, "data", "postmaster.pid")).First(),
            CultureInfo.InvariantCulture
        );

    /// <summary>Formats a configuration without fsync, and with shorter timeouts than Patroni's defaults.</summary>
    private static string FormatConfig(
        string directory,
        string name,
        string address,
        int port,
        int restPort,
        int etcdPort
    ) =>
        $$"""
            scope: dcp
            name: {{name}}
            restapi:
              listen: {{address}}:{{restPort}}
              connect_address: {{address}}:{{restPort}}
            etcd:
              host: 127.0.0.1:{{etcdPort}}
            bootstrap:
              dcs:
                ttl: 20
                loop_wait: 5
                retry_timeout: 5
                postgresql:
                  use_pg_rewind: true
                  parameters:
                    max_connections: 200
                    shared_buffers: 64MB
                    wal_keep_size: 512MB
              initdb:
              - encoding: UTF8
              - no-locale
              - no-sync
            postgresql:
              listen: {{address}}:{{port}}
              connect_address: {{address}}:{{port}}
              data_dir: {{directory}}/data
              pgpass: {{directory}}/pgpass
              bin_dir: {{PostgresPrograms.FindDirectory()}}
              authentication:
                superuser:
                  username: postgres
                replication:
                  username: postgres
                rewind:
                  username: postgres
              parameters:
                unix_socket_directories: {{directory}}
                fsync: off
                full_page_writes: on
              pg_hba:
              - local all all trust
              - host all all 127.0.0.0/8 trust
              - host replication all 127.0.0.0/8 trust
            """;
}
