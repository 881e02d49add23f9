using System.Data.Common;
using System.Net;
using System.Security.Cryptography;
using Dcp.Client;
using Dcp.Cluster;
using Dcp.Cluster.Processes;
using Dcp.Demo;
using Dcp.Terminal;
using Dcp.Workload;
using Dcp.Workload.Connections;
using Dcp.Workload.Database;
using Dcp.Workload.Report;
using Dcp.Workload.Running;
using Dcp.Workload.Running.Comparing;
using Dcp.Workload.Running.Workers;
using Dcp.Workload.Sampling;
using Dcp.Workload.Workloads;
using Dcp.Workload.Workloads.Ledger;
using Npgsql;

namespace Dcp.Lab.Experiment;

/// <summary>
/// An experiment's cluster and database, and the ways to reach them. The clients run in the lab's network, while this
/// process stays outside, where it sees the processes of every host. Disposal removes whatever was created.
/// </summary>
/// <remarks>
/// The user's database is compared outside the lab, through a local pooler. The cluster reaches it only through a
/// relay, whose delay would lengthen every lease. A relay on both routes would still cost a small pool the most.
/// </remarks>
internal sealed class ExperimentSite(
    LabDirectory lab,
    ExperimentOptions options,
    Action<string> log,
    TimeProvider clock
) : IAsyncDisposable
{
    /// <summary>Corosync's token timeout in a cluster with dcp's defaults.</summary>
    private const int TokenMs = 3000;

    private const string FreeConnectionsSql = """
        SELECT current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
            - count(datid) FROM pg_stat_activity
        """;

    private static readonly TimeSpan s_settleTimeout = TimeSpan.FromMinutes(3);

    private readonly string _schema = $"dcp_experiment_{RandomNumberGenerator.GetHexString(8, lowercase: true)}";
    private OutsideDatabase? _outside;
    private DemoPooler? _localPooler;
    private LabHosts? _hosts;

    internal LabHosts Hosts => _hosts ?? throw new InvalidOperationException("The lab has not started.");

    /// <summary>The URI by which this process reaches the workloads' tables.</summary>
    internal string TablesUri => InSchema(DatabaseUri, PostgresUri.Parse(DatabaseUri)["options"]);

    internal LabHost Holder =>
        Hosts.GetVipHolders() is [var holder] ? holder : throw new ClusterException("no single host holds the VIP");

    private string DatabaseUri => options.DatabaseUri ?? LabPortForwarder.GetUri(Ports.Database!.Value);

    private (int Pooler, int Dashboard, int? Database) Ports =>
        new LabPortForwarder(lab).Ports ?? throw new ClusterException($"lab '{lab.Name}' was removed");

    private string ClusterConsoleUri => GetLabUri($"127.0.0.1:{Ports.Pooler}", "pgbouncer");

    internal async Task StartAsync(CancellationToken cancellation)
    {
        await LabRequirements.EnsureAsync();
        if (options.DatabaseUri is not null)
        {
            var uri = PostgresUri.Parse(options.DatabaseUri);
            OutsideDatabase.Validate(uri);
            var dialect = await CheckCapacityAsync(cancellation);
            log($"creating the schema {_schema} in {uri.Destination}");
            await CreateSchemaAsync(uri);
            _outside = new(lab, uri, dialect == Dialect.CockroachDb);

            // The flavor's own health check needs the HTTP port, which may be closed or different.
            var flavor = dialect == Dialect.CockroachDb ? "flavor=cockroachdb check=pgsql" : "";
            if (options.Rounds > 0)
                _localPooler = await DemoPooler.StartAsync(
                    uri,
                    options.PoolSize,
                    options.Clients,
                    cancellation,
                    flavor
                );
        }

        LabBuilder builder = new(lab, new LabInfo(2, TokenMs, IsExperiment: true), log, clock)
        {
            PoolSize = options.PoolSize,
            OutsideDatabase = _outside,
        };
        _hosts = await builder.BuildAsync(cancellation);
        if (_outside is null)
        {
            await CheckCapacityAsync(cancellation);
            await ExecuteAsync("CREATE EXTENSION pg_stat_statements");
        }
    }

    internal RunOptions CreateRun(string workload, int clients, string target)
    {
        RunOptions run = new()
        {
            Workload = workload,
            Uri = TablesUri,
            SetupUri = TablesUri,
            Target = target,
            Connections = clients,
            Workers = options.Workers,
        };
        var isDirect = target == RunGroup.DirectTarget;
        var isFailover = workload == LedgerWorkload.WorkloadName;
        if (_localPooler is not null && !isFailover)
            return isDirect ? run : run with { Uri = InSchema(_localPooler.Uri) };
        var address = isDirect
            ? $"{Hosts.Database.PrimaryAddress}:{LabPlan.DatabasePort}"
            : $"{Hosts.Vip}:{LabPlan.PoolerPort}";
        return run with
        {
            Uri = InSchema(GetLabUri(address, LabPlan.DatabaseName)),
            Launcher = new ProcessLauncher(Hosts.Client.WrapInNetwork),
        };
    }

    internal SamplingOptions CreateSampling(RunOptions run) =>
        new()
        {
            Run = run,
            DatabaseUri = DatabaseUri,
            DatabasePid = _outside is null ? Hosts.Database.FindPid() : null,
            ConsoleUri = run.Target == RunGroup.DirectTarget ? null : _localPooler?.ConsoleUri ?? ClusterConsoleUri,
            PoolerPid = _localPooler?.Pid ?? Holder.FindPoolerPid(),
        };

    /// <summary>Gives the next run new tables, and a database without the last run's sessions.</summary>
    internal async Task ResetAsync(string workload, Dictionary<string, string> size, CancellationToken cancellation)
    {
        await CloseServersAsync(ClusterConsoleUri, cancellation);
        if (_localPooler is not null)
            await CloseServersAsync(_localPooler.ConsoleUri, cancellation);
        Dictionary<string, string> arguments = new(size) { [TableInitializer.FreshFlagName] = "true" };
        await new WorkloadSetup(clock).RunAsync(workload, TablesUri, arguments, new Progress<string>(), cancellation);
        if (_outside is null)
            await DatabaseMaintenance.CheckpointAsync(DatabaseUri, cancellation);
    }

    internal async Task SetMaintenanceAsync(bool isOn, CancellationToken cancellation)
    {
        string[] command = [.. SelfCommand.Arguments, "cluster", "maintenance", isOn ? "on" : "off"];
        if (await Holder.RunAsync(command, s_settleTimeout, cancellation) is { Ok: false } result)
            throw new ClusterException($"cannot change the cluster's maintenance mode: {result.ErrorMessage}");
    }

    internal Task WaitUntilStableAsync(CancellationToken cancellation) =>
        Hosts.WaitUntilStableAsync(s_settleTimeout, cancellation);

    public async ValueTask DisposeAsync()
    {
        if (_localPooler is not null)
            await _localPooler.DisposeAsync();
        if (_hosts is not null)
        {
            log("removing the lab");
            await LabCleaner.CleanAsync(lab, clock);
        }

        if (_outside is null)
            return;
        await _outside.DisposeAsync();
        log($"dropping the schema {_schema}");
        await ExecuteAsync($"DROP SCHEMA {_schema} CASCADE");
    }

    private static async Task CloseServersAsync(string consoleUri, CancellationToken cancellation)
    {
        var uri = PostgresUri.Parse(consoleUri);
        SimpleQuerySettings settings = new(
            new IPEndPoint(IPAddress.Loopback, uri.Hosts[0].Port),
            uri.Settings.Username!,
            "pgbouncer",
            uri["password"],
            "dcp experiment"
        );
        using var console = await SimpleQueryClient.ConnectAsync(settings, cancellation);
        await console.QueryAsync("RECONNECT", cancellation);
    }

    private string GetLabUri(string address, string database) =>
        $"postgresql://{LabPlan.User}{(_outside is null ? "" : $":{_outside.ClientPassword}")}@{address}/{database}"
        + "?sslmode=disable";

    /// <summary>Keeps the workloads away from the user's tables. A pooler's entry has the user's options.</summary>
    private string InSchema(string uri, string? userOptions = null)
    {
        if (_outside is null)
            return uri;
        var startup = $"{userOptions} -c search_path={_schema}".TrimStart();
        return $"{uri}{(uri.Contains('?', StringComparison.Ordinal) ? '&' : '?')}options={Uri.EscapeDataString(startup)}";
    }

    private Task<Dialect> CheckCapacityAsync(CancellationToken cancellation) =>
        ConnectionFactory.WithConnectionAsync(
            PostgresUri.Parse(DatabaseUri),
            "dcp experiment",
            null,
            async (connection, server) =>
            {
                if (server.Dialect == Dialect.PostgreSql)
                    ExperimentCapacity.Check(
                        options,
                        await connection.QueryScalarAsync<long>(FreeConnectionsSql, cancellation)
                    );
                return server.Dialect;
            },
            cancellation
        );

    private async Task CreateSchemaAsync(PostgresUri uri)
    {
        try
        {
            await ExecuteAsync($"CREATE SCHEMA {_schema}");
        }
        catch (ExternalFailureException e)
            when (e.InnerException is DbException { SqlState: PostgresErrorCodes.InsufficientPrivilege })
        {
            var (database, user) = (SqlName.Quote(uri.Libpq.Database), SqlName.Quote(uri.Libpq.User));
            throw new ExternalFailureException($"{e.Message}; run GRANT CREATE ON DATABASE {database} TO {user}", e);
        }
    }

    /// <summary>Cannot be canceled, so that it is always known whether the schema exists.</summary>
    private Task ExecuteAsync(string sql) =>
        ConnectionFactory.WithConnectionAsync(
            PostgresUri.Parse(DatabaseUri),
            "dcp experiment",
            null,
            (connection, _) => connection.RunAsync(sql, CancellationToken.None),
            CancellationToken.None
        );
}
