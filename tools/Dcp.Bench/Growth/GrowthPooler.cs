using System.Net;
using System.Net.Sockets;
using Dcp.Client;
using Dcp.Workload.Database;

namespace Dcp.Bench.Growth;

/// <summary>A dcp process with its own configuration and trust authentication.</summary>
internal sealed class GrowthPooler : IAsyncDisposable
{
    private const int Rounds = 5;

    private readonly BenchProcesses _processes;
    private readonly BenchTarget _target;
    private readonly string _user;

    private GrowthPooler(BenchProcesses processes, BenchTarget target, string user) =>
        (_processes, _target, _user) = (processes, target, user);

    /// <summary>CPU time used so far, in milliseconds.</summary>
    internal double CpuMs => _target.ReadCpuMicroseconds() / 1000;

    /// <summary>Starts dcp in front of a scratch PostgreSQL.</summary>
    /// <param name="databaseName">Name of the database entry.</param>
    internal static Task<GrowthPooler> StartAsync(
        ScratchPostgres postgres,
        string databaseName,
        CancellationToken cancellation
    ) =>
        StartAsync(
            Configure(
                $"[databases]\n{databaseName} = host={postgres.Host} port={postgres.Port} dbname={postgres.Database}",
                postgres.User,
                $"\"{postgres.User}\" \"{postgres.UserPassword}\"\n"
            ),
            postgres.User,
            cancellation
        );

    /// <exception cref="BenchException">The pooler exited, or did not start listening in time.</exception>
    internal static async Task<GrowthPooler> StartAsync(
        BenchProgram program,
        string user,
        CancellationToken cancellation
    )
    {
        BenchProcesses processes = new();
        try
        {
            return new GrowthPooler(processes, await processes.StartAsync(program, cancellation), user);
        }
        catch
        {
            await processes.DisposeAsync();
            throw;
        }
    }

    /// <param name="entries">The [databases] section and any other sections.</param>
    /// <param name="user">The admin console user.</param>
    /// <param name="authFile">Lines of auth_file.</param>
    internal static BenchProgram Configure(string entries, string user, string authFile) =>
        DcpExecutable.CreateServeProgram(
            (
                "bench.ini",
                $$"""
                {{entries}}
                [pgbouncer]
                listen_addr = 127.0.0.1
                listen_port = {port}
                unix_socket_dir = {directory}
                auth_type = trust
                auth_file = {directory}/userlist.txt
                admin_users = {{user}}
                pool_mode = transaction
                default_pool_size = 4
                max_user_connections = 40
                log_connections = 0
                log_disconnections = 0

                """
            ),
            ("userlist.txt", authFile)
        );

    public ValueTask DisposeAsync() => _processes.DisposeAsync();

    /// <exception cref="BenchException">The pooler rejected the login.</exception>
    internal async Task<SimpleQueryClient> ConnectAsync(string database, CancellationToken cancellation)
    {
        try
        {
            return await SimpleQueryClient.ConnectAsync(CreateSettings(database), cancellation);
        }
        catch (Exception e) when (e is ServerErrorException or IOException)
        {
            throw new BenchException($"a client of {database} could not log in: {e.Message}");
        }
    }

    /// <summary>Logs in, and returns the client's stream.</summary>
    internal async Task<Stream> OpenStreamAsync(string database, CancellationToken cancellation)
    {
        TcpClient socket = new() { NoDelay = true };
        await socket.ConnectAsync(IPAddress.Loopback, _target.Port, cancellation);
        var stream = socket.GetStream();
        (await SimpleQueryClient.LogInAsync(stream, CreateSettings(database), cancellation)).Detach();
        return stream;
    }

    /// <summary>
    /// Measures the maximum latency of a client that queries in a loop, and returns the best of several rounds. A delay
    /// caused by dcp occurs in every round, but one caused by background load does not.
    /// </summary>
    internal static Task<double> MeasureMaxWaitAsync(
        SimpleQueryClient client,
        Func<Task> backgroundAsync,
        CancellationToken cancellation
    ) => BestTime.MeasureBestAsync(Rounds, async () =>
        {
            double maxWait = 0;
            var backgroundTask = backgroundAsync();
            while (!backgroundTask.IsCompleted)
            {
                var elapsed = await BestTime.MeasureOnceAsync(() => client.QueryAsync("select 1", cancellation));
                maxWait = Math.Max(maxWait, elapsed);
            }

            await backgroundTask;
            return maxWait;
        });

    private SimpleQuerySettings CreateSettings(string database) =>
        new(new IPEndPoint(IPAddress.Loopback, _target.Port), _user, database, Password: null, "dcp bench");
}
