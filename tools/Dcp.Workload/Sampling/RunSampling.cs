using Dcp.Terminal;
using Dcp.Workload.Connections;
using Dcp.Workload.Results;
using Npgsql;

namespace Dcp.Workload.Sampling;

/// <summary>
/// Samples the database, the pooler, the clients and the host once a second during a run. Metrics that are not
/// available, such as those of remote processes, are omitted.
/// </summary>
internal sealed class RunSampling : IAsyncDisposable
{
    private readonly Sampler _sampler;
    private readonly AdminConsoleSource? _console;
    private readonly PostgresSource? _postgres;
    private readonly CockroachStatements? _cockroachStatements;
    private readonly string _serverSettings;

    private RunSampling(
        List<ISampleSource> sources,
        AdminConsoleSource? console,
        PostgresSource? postgres,
        CockroachStatements? cockroachStatements,
        string settings,
        TimeProvider time
    )
    {
        _console = console;
        _postgres = postgres;
        _cockroachStatements = cockroachStatements;
        _serverSettings = settings;
        _sampler = Sampler.Start(sources, time);
    }

    /// <exception cref="BadInputException">A URI is invalid.</exception>
    /// <exception cref="ExternalFailureException">The database cannot be reached.</exception>
    public static async Task<RunSampling> StartAsync(
        SamplingOptions options,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        var uri = PostgresUri.Parse(options.DatabaseUri);
        var (server, settings) = await QueryServerAsync(uri, cancellation);
        var isCockroach = server.Dialect == Dialect.CockroachDb;

        List<ISampleSource> sources =
        [
            new HostSource(time),
            new ProcessSource(Environment.ProcessId, MetricKeys.GeneratorCpu, null, time),
        ];
        var databasePid = isCockroach ? null : options.DatabasePid ?? FindLocalPid(uri);
        if (databasePid is { } pid)
            sources.AddRange([
                new ProcessSource(pid, MetricKeys.DatabaseCpu, MetricKeys.DatabaseMemory, time),
                new RunQueueSource(pid, time),
            ]);

        AdminConsoleSource? console = null;
        if (options.ConsoleUri is not null)
        {
            var consoleUri = PostgresUri.ParseConsole(options.ConsoleUri);
            if ((options.PoolerPid ?? FindLocalPid(consoleUri)) is { } poolerPid)
                sources.Add(new ProcessSource(poolerPid, MetricKeys.PoolerCpu, MetricKeys.PoolerMemory, time));
            console = new AdminConsoleSource(consoleUri, null, time);
            sources.Add(console);
        }

        PostgresSource? postgres = null;
        CockroachStatements? cockroachStatements = null;
        if (isCockroach)
        {
            var nodes = options.CockroachNodes
                ?? [.. uri.Hosts.Select(host => new UriBuilder("http", host.Host, 8080).Uri)];
            cockroachStatements = new CockroachStatements(CreateDataSource(uri));
            sources.AddRange([new CockroachSource(nodes, server.Version, time), cockroachStatements]);
        }
        else
        {
            postgres = new PostgresSource(
                CreateDataSource(uri),
                databasePid is null ? null : new ProcFiles().CountCores(),
                time
            );
            sources.Add(postgres);
        }

        return new RunSampling(sources, console, postgres, cockroachStatements, settings, time);
    }

    /// <summary>Ends sampling and adds the samples since the run's start to its result.</summary>
    public async Task<RunResult> StopAndAddToAsync(RunResult result)
    {
        var samples = await _sampler.StopAsync(result.StartTime);
        var earlySamples = _sampler.GetSamplesBefore(result.StartTime);
        Dictionary<string, string> options = new(result.Options);
        options.TryAdd("host", HostDescription.Read());
        if (_serverSettings.Length > 0)
            options.TryAdd("server", _serverSettings);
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
            Options = options,
        };
    }

    public ValueTask DisposeAsync() => _sampler.DisposeAsync();

    private static int? FindLocalPid(PostgresUri uri) =>
        uri.Hosts is [(var host, var port)]
        && (host.StartsWith('/') || host is "localhost" or "::1" || host.StartsWith("127.", StringComparison.Ordinal))
            ? ListeningProcess.Find(port)
            : null;

    private static NpgsqlDataSource CreateDataSource(PostgresUri uri)
    {
        var connectionSettings = uri.Settings;
        connectionSettings.ApplicationName = "dcp sampler";
        return new NpgsqlSlimDataSourceBuilder(connectionSettings.ConnectionString)
            .EnableTransportSecurity()
            .EnableArrays()
            .Build();
    }

    /// <summary>Reads the server's version and the settings that affect the results.</summary>
    private static async Task<(ServerIdentity Server, string SettingsSql)> QueryServerAsync(
        PostgresUri uri,
        CancellationToken cancellation
    )
    {
        const string SettingsSql = """
            select string_agg(name || ' = ' || current_setting(name), ', ' order by name) from pg_settings
            where name in ('fsync', 'synchronous_commit', 'shared_buffers', 'max_connections', 'max_wal_size', 'track_io_timing',
                'track_wal_io_timing')
            """;
        await using var dataSource = CreateDataSource(uri);
        try
        {
            await using var connection = await dataSource.OpenConnectionAsync(cancellation);
            var server = await ServerIdentity.QueryAsync(connection, cancellation);
            if (server.Dialect == Dialect.CockroachDb)
                return (server, "");
            return (server, await connection.QueryScalarAsync<string>(SettingsSql, cancellation) ?? "");
        }
        catch (Exception e) when (DatabaseError.IsExpected(e))
        {
            throw new ExternalFailureException(
                $"cannot sample {uri.WithoutPassword}: {DatabaseError.From(e).Message}",
                e
            );
        }
    }
}
