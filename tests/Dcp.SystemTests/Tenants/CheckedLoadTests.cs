using System.Globalization;
using System.Net;
using Dcp.SystemTests.Differential;
using Dcp.SystemTests.Support;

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
    private const int ClientCount = 6;

    /// <summary>The requests of each client after an event has ended.</summary>
    private const int StepsPerRound = 12;

    private static readonly int s_roundCount = ReadVariable("DCP_LOAD_ROUNDS") ?? Effort.Scale(60);
    private static readonly int s_seed = ReadVariable("DCP_LOAD_SEED") ?? 0;

    private readonly SharedTempDirectory _socketDirectory = new();
    private readonly Random _random = new(s_seed);
    private readonly List<LoadClient> _clients = [];
    private PoolerConfig _config = null!;
    private PoolerProcess? _pooler;

    [Fact]
    public async Task Every_reply_and_write_belongs_to_its_tenant_during_migrations_reloads_and_restarts()
    {
        var database = await postgres.CreateDatabaseAsync();
        using BlockingClient admin = new(new IPEndPoint(IPAddress.Loopback, postgres.Port), database, Users.Admin);
        admin.Execute(LoadSchema.Sql);
        _config = PoolerConfig.For(
            postgres.Server,
            ("default_pool_size", 2),
            // Only clients of one event loop share a packet.
            ("reactors", 2),
            ("ignore_startup_parameters", ""),
            ("log_connections", 0),
            ("unix_socket_dir", _socketDirectory.Path)
        );
        _pooler = await DcpProcess.StartAsync(_config);
        for (var number = 0; number < ClientCount; number++)
            _clients.Add(new(new IPEndPoint(IPAddress.Loopback, _pooler.Port), database, number, _random.Next()));

        _clients.ForEach(client => client.Connect());
        for (var round = 0; round < s_roundCount; round++)
        {
            var operation = Task.Run(() => OperateAsync(admin, database, round), TestContext.Current.CancellationToken);
            await Task.WhenAll([operation, .. _clients.Select(client => RunOnThreadAsync(client, operation))]);
        }

        AssertNoFaults(admin);
    }

    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(client => client.Dispose());
        if (_pooler is not null)
            await _pooler.DisposeAsync();

        _socketDirectory.Dispose();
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

    /// <summary>Even the shortest run has each kind of event.</summary>
    private async Task OperateAsync(BlockingClient admin, string database, int round)
    {
        switch (round % 10)
        {
            case 3 or 6:
                _config.Settings["default_pool_size"] = $"{_random.Next(1, 5)}";
                _config.Settings["server_round_robin"] = $"{_random.Next(2)}";
                await _pooler!.ReloadAsync(_config);
                Record($"reload with pool size {_config.Settings["default_pool_size"]}");
                break;
            case 8:
                await RestartAsync();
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

    private async Task RestartAsync()
    {
        await using var old = _pooler!;
        _pooler = await DcpProcess.TakeOverAsync(_config, old);
        Assert.Equal(0, await old.WaitForExitAsync());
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
}
