using System.Globalization;
using System.Net;
using Dcp.SystemTests.Differential;
using Dcp.SystemTests.Support;
using Dcp.SystemTests.Versions;

namespace Dcp.SystemTests.Tenants;

/// <summary>
/// Tenants share a few servers while calls fail, and while an operator migrates, reloads and restarts.
/// <c>DCP_LOAD_ROUNDS</c> is the number of the operator's events, and <c>DCP_LOAD_SEED</c> chooses them and the
/// clients' requests. Their timing differs between runs, but each request has only one right response.
/// </summary>
public sealed class CheckedLoadTests(PostgresFixture postgres, ITestOutputHelper output)
    : IClassFixture<PostgresFixture>,
        IAsyncDisposable
{
    /// <summary>The requests of each client after an event has ended.</summary>
    private const int StepsPerRound = 12;

    private static readonly int s_roundCount = ReadVariable("DCP_LOAD_ROUNDS") ?? Effort.Scale(60);
    private static readonly int s_seed = ReadVariable("DCP_LOAD_SEED") ?? 0;

    private readonly Random _random = new(s_seed);
    private readonly List<LoadClient> _clients = [];
    private readonly List<Instance> _instances = [];

    [Fact]
    public async Task Every_reply_and_write_belongs_to_its_tenant_during_migrations_reloads_and_restarts()
    {
        var database = await postgres.CreateDatabaseAsync();

        // Only clients of one event loop share a packet.
        var port = await StartInstanceAsync(postgres.Server, ("reactors", 2));
        await RunAsync(postgres.Port, database, [.. Enumerable.Repeat(port, 6)]);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task So_it_does_on_PostgreSQL_18_with_TLS_and_two_instances_of_four_event_loops()
    {
        using CertificateFiles certificates = new();
        var (certificate, key) = certificates.Issue("localhost");
        await using var server = await PostgresServer.StartAsync(
            new PostgresOptions
            {
                ProgramDirectory = PostgresVersions.GetProgramDirectory(18),
                Settings = await certificates.IssueForServerAsync("postgres"),
            }
        );
        (string, object)[] settings =
        [
            ("reactors", 4),
            ("client_tls_sslmode", "allow"),
            ("client_tls_cert_file", certificate),
            ("client_tls_key_file", key),
            ("server_tls_sslmode", "require"),
        ];
        await using TlsRelay first = new(await StartInstanceAsync(server, settings), certificates);
        await using TlsRelay second = new(await StartInstanceAsync(server, settings), certificates);

        await RunAsync(server.Port, "app", [.. Enumerable.Repeat(first.Port, 9), .. Enumerable.Repeat(second.Port, 9)]);
    }

    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(client => client.Dispose());
        foreach (var instance in _instances)
        {
            await instance.Pooler.DisposeAsync();
            instance.SocketDirectory.Dispose();
        }
    }

    private static Task RunOnThreadAsync(LoadClient client, Task operation) =>
        Task.Factory.StartNew(
            () =>
            {
                for (var stepsLeft = StepsPerRound; stepsLeft > 0; stepsLeft -= operation.IsCompleted ? 1 : 0)
                    client.RunStep();
            },
            TestContext.Current.CancellationToken,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    private static int? ReadVariable(string name) =>
        Environment.GetEnvironmentVariable(name) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;

    /// <summary>Returns its port.</summary>
    private async Task<int> StartInstanceAsync(PostgresServer server, params (string, object)[] settings)
    {
        SharedTempDirectory socketDirectory = new();
        var config = PoolerConfig.For(
            server,
            [
                ("default_pool_size", 2),
                ("ignore_startup_parameters", ""),
                ("log_connections", 0),
                ("unix_socket_dir", socketDirectory.Path),
                .. settings,
            ]
        );
        _instances.Add(new(config, socketDirectory) { Pooler = await DcpProcess.StartAsync(config) });
        return _instances[^1].Pooler.Port;
    }

    /// <param name="clientPorts">One for each client.</param>
    private async Task RunAsync(int databasePort, string database, int[] clientPorts)
    {
        using BlockingClient admin = new(new IPEndPoint(IPAddress.Loopback, databasePort), database, Users.Admin);
        admin.Execute(LoadSchema.Sql);
        foreach (var (number, port) in clientPorts.Index())
            _clients.Add(new(new IPEndPoint(IPAddress.Loopback, port), database, number, _random.Next()));

        _clients.ForEach(client => client.Connect());
        for (var round = 0; round < s_roundCount; round++)
        {
            var operation = Task.Run(() => OperateAsync(admin, database, round), TestContext.Current.CancellationToken);
            await Task.WhenAll([operation, .. _clients.Select(client => RunOnThreadAsync(client, operation))]);
        }

        AssertNoFaults(admin);
    }

    /// <summary>Even the shortest run has each kind of event.</summary>
    private async Task OperateAsync(BlockingClient admin, string database, int round)
    {
        var instance = _instances[round / 10 % _instances.Count];
        var settings = instance.Config.Settings;
        switch (round % 10)
        {
            case 3 or 6:
                settings["default_pool_size"] = $"{_random.Next(1, 5)}";
                settings["server_round_robin"] = $"{_random.Next(2)}";
                await instance.Pooler.ReloadAsync(instance.Config);
                Record($"reload with pool size {settings["default_pool_size"]}");
                break;
            case 8:
                await instance.RestartAsync();
                Record("online restart");
                break;
            default:
                var migrations = LoadSchema.GetMigrations(database, round);
                var (name, sql) = migrations[_random.Next(migrations.Length)];
                admin.Execute(sql);
                Record(name);
                break;
        }

        void Record(string name) =>
            output.WriteLine($"{name}, after requests {string.Join(' ', _clients.Select(one => one.RequestCount))}");
    }

    private void AssertNoFaults(BlockingClient admin)
    {
        string[] stored = [.. admin.ReadRows(LoadSchema.OrdersSql).Select(row => row[0])];
        string[] acknowledged = [.. _clients.SelectMany(client => client.AcknowledgedOrders)];
        var invoices = admin.ReadRows("select n from invoices").ConvertAll(row => row[0]);
        string[] issued = [.. _clients.SelectMany(client => client.Invoices)];
        (string Name, string[] Cases)[] faults =
        [
            ("wrong responses", [.. _clients.SelectMany(client => client.WrongResponses)]),
            ("clients with a wrong response", [.. _clients.Select(client => client.FirstFault).OfType<string>()]),
            ("acknowledged orders that their tenant lacks", [.. acknowledged.Except(stored)]),
            ("stored orders that no client of that tenant has placed", [.. stored.Except(acknowledged)]),
            ("orders that are stored twice", FindDuplicates(stored)),
            ("invoice numbers that were issued twice", FindDuplicates(issued)),
        ];
        var summary =
            $"Seed {s_seed}: {s_roundCount} events, {_clients.Sum(client => client.RequestCount)} requests, "
            + $"{acknowledged.Length} orders, {issued.Length} invoices";
        output.WriteLine(summary);
        var reports = faults
            .Where(fault => fault.Cases.Length > 0)
            .Select(fault => $"\n{fault.Cases.Length} {fault.Name}:\n  {string.Join("\n  ", fault.Cases.Take(3))}");

        Assert.True(!reports.Any(), summary + string.Concat(reports));
        Assert.Equal(issued.Order(), invoices.Order());
        Assert.NotEmpty(acknowledged);

        static string[] FindDuplicates(string[] items) =>
            [.. items.CountBy(item => item).Where(count => count.Value > 1).Select(count => count.Key)];
    }

    private sealed record Instance(PoolerConfig Config, SharedTempDirectory SocketDirectory)
    {
        internal required PoolerProcess Pooler { get; set; }

        internal async Task RestartAsync()
        {
            await using var old = Pooler;
            Pooler = await DcpProcess.TakeOverAsync(Config, old);
            Assert.Equal(0, await old.WaitForExitAsync());
        }
    }
}
