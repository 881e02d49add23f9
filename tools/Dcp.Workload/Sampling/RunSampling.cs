using System.Collections.Concurrent;
using Dcp.Terminal;
using Dcp.Workload.Connections;
using Dcp.Workload.Report;
using Dcp.Workload.Results;
using Dcp.Workload.Running;
using Npgsql;

namespace Dcp.Workload.Sampling;

/// <summary>
/// Samples the database, the pooler, the clients and the host once a second during a run. Metrics that are not
/// available, such as those of remote processes, are omitted.
/// </summary>
internal sealed class RunSampling : IAsyncDisposable
{
    /// <summary>The option of a result that says where the database ran.</summary>
    public const string DatabaseHostOption = "database_host";

    private const string ApplicationName = "dcp sampler";

    /// <summary>A comparison has many runs, each with the same missing privilege.</summary>
    private static readonly ConcurrentDictionary<string, bool> s_shownErrors = new(StringComparer.Ordinal);

    private readonly Sampler _sampler;
    private readonly AdminConsoleSource? _console;
    private readonly PostgresSource? _postgres;
    private readonly CockroachStatements? _cockroachStatements;
    private readonly SampledServer _server;

    private RunSampling(
        List<ISampleSource> sources,
        AdminConsoleSource? console,
        PostgresSource? postgres,
        CockroachStatements? cockroachStatements,
        SampledServer server,
        TimeProvider time
    )
    {
        _console = console;
        _postgres = postgres;
        _cockroachStatements = cockroachStatements;
        _server = server;
        _sampler = Sampler.Start(sources, time, onFirstError: ShowError);
    }

    /// <summary>Null unless the database's processes are known.</summary>
    private OtherLoadMeter? OtherLoad { get; init; }

    /// <summary>Null on CockroachDB, which only counts its sessions.</summary>
    private EarlierSessions? EarlierSessions { get; init; }

    private bool IsDirectRun { get; init; }

    /// <exception cref="BadInputException">A URI is invalid.</exception>
    /// <exception cref="ExternalFailureException">The database cannot be reached.</exception>
    public static async Task<RunSampling> StartAsync(
        SamplingOptions options,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        var uri = PostgresUri.Parse(options.DatabaseUri);
        var plan = RunPlan.Create(options.Run);
        var server = await QueryServerAsync(uri, options, cancellation);
        var isCockroach = server.Identity.Dialect == Dialect.CockroachDb;
        var isDirectRun = options.Run.Target == RunGroup.DirectTarget || plan.Uri.Hosts.SequenceEqual(uri.Hosts);
        var role = isCockroach ? "" : await QueryUserAsync(plan, cancellation);
        var earlierSessions = isCockroach ? null : new EarlierSessions(server.Now, role, isDirectRun);

        List<ISampleSource> sources = [new ProcessSource(Environment.ProcessId, MetricKeys.GeneratorCpu, null, time)];
        if (server.IsLocal)
            sources.Add(new HostSource(time));
        var databasePid = isCockroach || !server.IsLocal ? null : options.DatabasePid ?? FindLocalPid(uri);
        if (databasePid is { } pid)
            sources.AddRange([
                new ProcessSource(pid, MetricKeys.DatabaseCpu, MetricKeys.DatabaseMemory, time)
                {
                    EarlierSessions = earlierSessions,
                },
                new RunQueueSource(pid, time),
            ]);

        var (console, poolerPid) = AddPoolerSources(options, sources, time);
        PostgresSource? postgres = null;
        CockroachStatements? cockroachStatements = null;
        if (earlierSessions is null)
        {
            var nodes = options.CockroachNodes
                ?? [.. uri.Hosts.Select(host => new UriBuilder("http", host.Host, 8080).Uri)];
            cockroachStatements = new CockroachStatements(
                CreateConnections(uri),
                plan.Uri.Settings.ApplicationName ?? plan.ApplicationName
            );
            sources.AddRange([new CockroachSource(nodes, server.Identity.Version, time), cockroachStatements]);
        }
        else
        {
            postgres = new PostgresSource(
                CreateConnections(uri),
                role,
                databasePid is null ? null : new ProcFiles().CountCores(),
                earlierSessions,
                time
            )
            {
                SessionOpened = options.SessionOpened,
            };
            sources.Add(postgres);
        }

        // Statements count from the first reading, so the run must not start before it.
        await ReadBaselineAsync((SqlSource?)postgres ?? cockroachStatements!, cancellation);
        return new RunSampling(sources, console, postgres, cockroachStatements, server, time)
        {
            EarlierSessions = earlierSessions,
            IsDirectRun = isDirectRun,
            OtherLoad = databasePid is null
                ? null
                : new(new ProcFiles(), [.. new[] { Environment.ProcessId, databasePid, poolerPid }.OfType<int>()]),
        };
    }

    /// <summary>Ends sampling and adds the samples since the run's start to its result.</summary>
    public async Task<RunResult> StopAndAddToAsync(RunResult result)
    {
        var samples = await _sampler.StopAsync(result.StartTime);
        var earlySamples = _sampler.GetSamplesBefore(result.StartTime);
        var errors = _sampler.Errors;
        if (HasOtherSessions(result, samples))
            (samples, errors) = (
                EarlierSessions.RemoveAffectedMetrics(samples),
                [.. errors, EarlierSessions.OmissionNote]
            );
        Dictionary<string, string> options = new(result.Options);
        options.TryAdd("host", HostDescription.Read());
        options.TryAdd(DatabaseHostOption, _server.IsLocal ? "the load generator's machine" : "another machine");
        if (_server.Settings.Length > 0)
            options.TryAdd("server", _server.Settings);
        return result with
        {
            Samples =
            [
                .. samples.Where(sample => sample.Second <= (result.EndTime - result.StartTime).TotalSeconds + 1),
            ],
            Opening =
            [
                .. from sample in earlySamples
                where sample.Values.ContainsKey(MetricKeys.NewSessions)
                select sample with
                {
                    Values = sample.Values.Where(pair => pair.Key == MetricKeys.NewSessions).ToDictionary(),
                },
            ],
            Statements = _postgres?.GetStatements(result.StartTime) ?? _cockroachStatements?.Statements ?? [],
            PoolWait = result.PoolWait ?? _console?.GetPoolWaitSince(result.StartTime),
            OtherCpuPercent = OtherLoad?.ReadPercent(),
            SamplingErrors = errors is [] ? null : errors,
            Options = options,
        };
    }

    public ValueTask DisposeAsync() => _sampler.DisposeAsync();

    private static (AdminConsoleSource? Console, int? Pid) AddPoolerSources(
        SamplingOptions options,
        List<ISampleSource> sources,
        TimeProvider time
    )
    {
        if (options.ConsoleUri is null)
            return (null, null);
        var consoleUri = PostgresUri.ParseConsole(options.ConsoleUri);
        var pid = options.PoolerPid ?? FindLocalPid(consoleUri);
        if (pid is not null)
            sources.Add(new ProcessSource(pid.Value, MetricKeys.PoolerCpu, MetricKeys.PoolerMemory, time));
        AdminConsoleSource console = new(consoleUri, null, time);
        sources.Add(console);
        return (console, pid);
    }

    /// <summary>CockroachDB's count includes the sampler's session, and perhaps the runner's closing one.</summary>
    private bool HasOtherSessions(RunResult result, IEnumerable<MetricSample> samples) =>
        EarlierSessions?.AreAmbiguous
        ?? (
            IsDirectRun
            && samples.Any(sample => sample.Values.GetValueOrDefault(MetricKeys.OpenSessions) > result.Connections + 2)
        );

    private static void ShowError(string text)
    {
        if (s_shownErrors.TryAdd(text, true))
            Console.Error.WriteLine($"dcp: warning: {text}");
    }

    private static async Task ReadBaselineAsync(SqlSource source, CancellationToken cancellation)
    {
        try
        {
            await source.ReadAsync(new Dictionary<string, double>(), cancellation);
        }
        catch (Exception e) when (DatabaseError.IsExpected(e))
        {
            // The sampler tries again, and reports the error if it remains.
        }
    }

    private static bool IsLoopback(PostgresUri uri) =>
        uri.Addresses.All(host =>
            host.StartsWith('/') || host is "localhost" or "::1" || host.StartsWith("127.", StringComparison.Ordinal)
        );

    private static int? FindLocalPid(PostgresUri uri) =>
        uri.Hosts is [(_, var port)] && IsLoopback(uri) ? ListeningProcess.Find(port) : null;

    private static ConnectionFactory CreateConnections(PostgresUri uri)
    {
        uri.Settings.ApplicationName = ApplicationName;
        return new(uri, null, preparesStatements: false);
    }

    /// <summary>Asks the database, because a pooler may log in as another user than its client.</summary>
    private static Task<string> QueryUserAsync(RunPlan plan, CancellationToken cancellation) =>
        ConnectionFactory.WithConnectionAsync(
            plan.SetupUri,
            ApplicationName,
            null,
            async (connection, _) =>
                await connection.QueryScalarAsync<string>("select current_user::text", cancellation) ?? "",
            cancellation
        );

    /// <summary>A loopback port may be a tunnel, so the session's process must be on this machine.</summary>
    private static async Task<bool> IsBackendLocalAsync(NpgsqlConnection connection, CancellationToken cancellation)
    {
        var path = $"/proc/{await connection.QueryScalarAsync<int>("select pg_backend_pid()", cancellation)}/comm";
        return File.Exists(path) && await File.ReadAllTextAsync(path, cancellation) is "postgres\n" or "postmaster\n";
    }

    /// <summary>Reads the server's version and the settings that affect the results.</summary>
    private static async Task<SampledServer> QueryServerAsync(
        PostgresUri uri,
        SamplingOptions options,
        CancellationToken cancellation
    )
    {
        const string SettingsSql = """
            select string_agg(name || ' = ' || current_setting(name), ', ' order by name) from pg_settings
            where name in ('fsync', 'synchronous_commit', 'shared_buffers', 'max_connections', 'max_wal_size', 'track_io_timing',
                'track_wal_io_timing')
            """;
        await using var connections = CreateConnections(uri);
        try
        {
            await using var connection = (await connections.OpenAsync(cancellation)).Connection;
            var server = await ServerIdentity.QueryAsync(connection, cancellation);
            if (server.Dialect == Dialect.CockroachDb)
                return new(server, "", IsLoopback(uri));
            var isLocal =
                options.DatabasePid is not null
                || (IsLoopback(uri) && await IsBackendLocalAsync(connection, cancellation));
            var now = await connection.QueryScalarAsync<double>(
                "select extract(epoch from now())::float8",
                cancellation
            );
            return new(
                server,
                await connection.QueryScalarAsync<string>(SettingsSql, cancellation) ?? "",
                isLocal,
                now
            );
        }
        catch (Exception e) when (DatabaseError.IsExpected(e))
        {
            throw new ExternalFailureException(
                $"cannot sample {uri.WithoutPassword}: {DatabaseError.From(e).Message}",
                e
            );
        }
    }

    /// <param name="IsLocal">This machine's CPU and disks are the database's.</param>
    /// <param name="Now">PostgreSQL's clock, in seconds since 1970.</param>
    private sealed record SampledServer(ServerIdentity Identity, string Settings, bool IsLocal, double Now = 0);
}
