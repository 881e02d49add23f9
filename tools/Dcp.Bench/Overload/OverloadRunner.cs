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
        if (options.Seconds <= OverloadOptions.QueueFillSeconds)
            throw new BenchException(
                $"--seconds must be more than {OverloadOptions.QueueFillSeconds}, the time allowed for the queue to fill"
            );
        BenchOptions benchOptions = new()
        {
            Pool = OverloadCase.PoolSize,
            Clients = [Clients],
            PgBouncerPath = options.PgBouncerPath,
        };
        List<BenchProgram> programs = [];
        foreach (var name in options.Targets)
            programs.Add(await Poolers.FindAsync(name, benchOptions, run.Cancellation));
        await using var postgres = await ScratchPostgres.StartAsync(
            new()
            {
                Durable = false,
                SharedBuffersMb = 16,
                MaxConnections = MaxConnections,
            },
            run.Cancellation
        );
        using var monitorClient = await SimpleQueryClient.ConnectAsync(
            new(GetAddress(postgres, postgres.Port), postgres.User, "postgres", postgres.UserPassword, "dcp bench"),
            run.Cancellation
        );
        List<OverloadResult> results = [];
        foreach (var overloadCase in options.Cases.Select(name => OverloadCase.All.Single(item => item.Name == name)))
        {
            foreach (var load in options.Loads)
            {
                foreach (var program in programs.SelectMany(program => GetVariants(overloadCase, program)))
                    results.Add(
                        await MeasureAsync(
                            program.Configure(benchOptions, postgres),
                            overloadCase,
                            load,
                            postgres,
                            monitorClient
                        )
                    );
            }
        }

        return new OverloadReport(run.Started, run.Machine, options, OverloadCase.CapacityPerSecond, results);
    }

    private static IPEndPoint GetAddress(ScratchPostgres postgres, int port) =>
        new(IPAddress.Parse(postgres.Host), port);

    private static BenchProgram AddSettings(BenchProgram program, FormattableString settings)
    {
        var (name, text) = program.Files[0];
        return program with
        {
            Files = [(name, text + FormattableString.Invariant(settings)), .. program.Files.Skip(1)],
        };
    }

    private IEnumerable<BenchProgram> GetVariants(OverloadCase overloadCase, BenchProgram program)
    {
        if (program.Name == BenchOptions.Dcp)
            return
            [
                AddSettings(
                    program,
                    $"reactors = {overloadCase.ReactorCount}\nqueue_timeout = {options.QueueTimeout ?? 0}ms\n"
                ),
            ];
        if (overloadCase.ReactorCount > 1)
            return [];
        if (options.TunedWaitTimeout is not { } timeout)
            return [program];
        var tuned = AddSettings(program, $"query_wait_timeout = {timeout / 1000.0}\n");
        return [program, tuned with { Name = "tuned", Version = $"{program.Version}, tuned" }];
    }

    private async Task<OverloadResult> MeasureAsync(
        BenchProgram program,
        OverloadCase overloadCase,
        int load,
        ScratchPostgres postgres,
        SimpleQueryClient monitorClient
    )
    {
        var whereClause = $"WHERE datname = '{postgres.Database}'";
        var countSql = $"SELECT count(*) FROM pg_stat_activity {whereClause} AND backend_type = 'client backend'";
        var sessionsBefore = await CountSessionsAsync();
        OverloadJobs jobs;
        var peakActiveCount = 0L;
        await using (BenchProcesses processes = new())
        {
            var target = await processes.StartAsync(program, run.Cancellation);
            await using var transport = TransportFactory.Create(new TransportSettings { ReactorCount = 1 });
            KeyValuePair<string, string>[] parameters =
            [
                new("user", postgres.User),
                new("database", postgres.Database),
            ];
            jobs = new(transport.Reactors[0], GetAddress(postgres, target.Port), parameters, overloadCase, options);
            TaskCompletionSource<Task> jobsStarted = new(TaskCreationOptions.RunContinuationsAsynchronously);
            transport.Reactors[0].Post(() => jobsStarted.SetResult(jobs.RunAsync(load, run.Cancellation)));
            var jobsTask = await jobsStarted.Task;
            while (!await jobsTask.CompletesWithinAsync(s_pollInterval, run.Time))
                peakActiveCount = Math.Max(peakActiveCount, await QueryNumberAsync($"{countSql} AND state = 'active'"));
            await jobsTask;
        }

        // Recovery is only certain if the run ends with a period without failures.
        OverloadResult result = new(
            overloadCase.Name,
            load,
            program.Name,
            program.Version,
            jobs.Goodput,
            jobs.Goodput.Take(options.End)
                .Skip(OverloadOptions.LeadInSeconds + OverloadOptions.QueueFillSeconds)
                .Average(),
            jobs.LastFailureSecond > options.Length - 0.5 ? null : Math.Max(0, jobs.LastFailureSecond - options.End),
            await CountSessionsAsync() - sessionsBefore,
            (int)peakActiveCount,
            jobs.ScheduleLagP99Ms
        );
        run.ReportProgress($"{overloadCase.Name}, {load}x capacity: {program.Name}, goodput {result.UsefulRate:0}/s");
        return result;

        // A session is only guaranteed to appear in the statistics after it has ended.
        async Task<long> CountSessionsAsync()
        {
            while (await QueryNumberAsync(countSql) > 0)
                await Task.Delay(s_pollInterval / 4, run.Time, run.Cancellation);
            return await QueryNumberAsync($"SELECT sessions FROM pg_stat_database {whereClause}");
        }

        async Task<long> QueryNumberAsync(string sql) =>
            long.Parse(
                (await monitorClient.QueryAsync(sql, run.Cancellation)).Rows[0][0]!,
                CultureInfo.InvariantCulture
            );
    }
}
