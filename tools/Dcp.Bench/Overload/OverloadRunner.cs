using System.Globalization;
using System.Net;
using Dcp.Client;
using Dcp.Net;
using Dcp.Workload.Database;

namespace Dcp.Bench.Overload;

/// <summary>Overloads a freshly started pooler for each case and load, while monitoring the database.</summary>
internal sealed class OverloadRunner(OverloadOptions options, BenchRun run)
{
    /// <summary>A collapsing pooler opens connections faster than the old ones close.</summary>
    private const int MaxConnections = 200;

    /// <summary>With the headroom that every benchmark adds, this makes max_client_conn 5000.</summary>
    private const int Clients = 4000;

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(200);

    /// <exception cref="BenchException">A pooler is missing or did not start.</exception>
    /// <exception cref="DatabaseUnavailableException">PostgreSQL is missing or did not start.</exception>
    internal async Task<OverloadReport> RunAsync()
    {
        if (options.Seconds <= OverloadOptions.Filling)
            throw new BenchException(
                $"--seconds must be more than {OverloadOptions.Filling}, the time allowed for the queue to fill"
            );
        BenchOptions common = new()
        {
            Pool = OverloadCase.PoolSize,
            Clients = [Clients],
            PgBouncerPath = options.PgBouncerPath,
        };
        List<BenchProgram> programs = [];
        foreach (var name in options.Targets)
            programs.Add(await Poolers.FindAsync(name, common, run.Cancellation));
        await using var postgres = await ScratchPostgres.StartAsync(
            new()
            {
                Durable = false,
                SharedBuffersMb = 16,
                MaxConnections = MaxConnections,
            },
            run.Cancellation
        );
        using var watcher = await SimpleQueryClient.ConnectAsync(
            new(GetAddress(postgres, postgres.Port), postgres.User, "postgres", postgres.UserPassword, "dcp bench"),
            run.Cancellation
        );
        List<OverloadResult> results = [];
        foreach (var kind in options.Cases.Select(name => OverloadCase.All.Single(item => item.Name == name)))
        {
            foreach (var load in options.Loads)
            {
                foreach (var program in programs.Where(item => kind.Reactors == 1 || item.Name == BenchOptions.Dcp))
                    results.Add(
                        await MeasureAsync(
                            Configure(kind, program).Configure(common, postgres),
                            kind,
                            load,
                            postgres,
                            watcher
                        )
                    );
            }
        }

        return new OverloadReport(run.Started, run.Machine, options, OverloadCase.Capacity, results);
    }

    private static IPEndPoint GetAddress(ScratchPostgres postgres, int port) =>
        new(IPAddress.Parse(postgres.Host), port);

    private BenchProgram Configure(OverloadCase kind, BenchProgram program)
    {
        if (program.Name != BenchOptions.Dcp)
            return program;
        var (name, text) = program.Files[0];
        var settings = $"reactors = {kind.Reactors}\nqueue_timeout = {options.QueueTimeout ?? 0}ms\n";
        return program with { Files = [(name, text + settings), .. program.Files.Skip(1)] };
    }

    private async Task<OverloadResult> MeasureAsync(
        BenchProgram program,
        OverloadCase kind,
        int load,
        ScratchPostgres postgres,
        SimpleQueryClient watcher
    )
    {
        var where = $"WHERE datname = '{postgres.Database}'";
        var activity = $"SELECT count(*) FROM pg_stat_activity {where} AND backend_type = 'client backend'";
        var before = await CountSessionsAsync();
        OverloadJobs jobs;
        var busiest = 0L;
        await using (BenchProcesses programs = new())
        {
            var target = await programs.StartAsync(program, run.Cancellation);
            await using var transport = TransportFactory.Create(new TransportSettings { Reactors = 1 });
            KeyValuePair<string, string>[] login = [new("user", postgres.User), new("database", postgres.Database)];
            jobs = new(transport.Reactors[0], GetAddress(postgres, target.Port), login, kind, options);
            TaskCompletionSource<Task> started = new(TaskCreationOptions.RunContinuationsAsynchronously);
            transport.Reactors[0].Post(() => started.SetResult(jobs.RunAsync(load, run.Cancellation)));
            var running = await started.Task;
            while (await Task.WhenAny(running, Task.Delay(s_pollInterval, run.Time, CancellationToken.None)) != running)
                busiest = Math.Max(busiest, await QueryNumberAsync($"{activity} AND state = 'active'"));
            await running;
        }

        // Recovery is only certain if the run ends with a period without failures.
        OverloadResult result = new(
            kind.Name,
            load,
            program.Name,
            program.Version,
            jobs.Goodput,
            jobs.Goodput.Take(options.End).Skip(OverloadOptions.Before + OverloadOptions.Filling).Average(),
            jobs.LastFailure > options.Length - 0.5 ? null : Math.Max(0, jobs.LastFailure - options.End),
            await CountSessionsAsync() - before,
            (int)busiest,
            jobs.LagMs
        );
        run.Report($"{kind.Name}, {load}x capacity: {program.Name}, goodput {result.UsefulRate:0}/s");
        return result;

        // A session is only guaranteed to appear in the statistics after it has ended.
        async Task<long> CountSessionsAsync()
        {
            while (await QueryNumberAsync(activity) > 0)
                await Task.Delay(s_pollInterval / 4, run.Time, run.Cancellation);
            return await QueryNumberAsync($"SELECT sessions FROM pg_stat_database {where}");
        }

        async Task<long> QueryNumberAsync(string sql) =>
            long.Parse((await watcher.QueryAsync(sql, run.Cancellation)).Rows[0][0]!, CultureInfo.InvariantCulture);
    }
}
