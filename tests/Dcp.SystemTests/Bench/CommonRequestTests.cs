using System.Buffers;
using Dcp.SystemTests.Isolation;
using Dcp.SystemTests.Support;
using Dcp.SystemTests.Wire;

namespace Dcp.SystemTests.Bench;

/// <summary>
/// The exact round trips of common requests, as docs/performance.md lists them. With a far database, they decide both
/// the latency and the pool's capacity. Three clients take turns on two servers, as in a busy pool.
/// </summary>
public sealed class CommonRequestTests(PostgresFixture postgres)
{
    private const string Read = "select n from item";
    private const string Write = "insert into event (note) values ('')";
    private const int ClientCount = 3;

    private static readonly Dictionary<string, Request[]> s_units = new()
    {
        ["query"] = Queries(Read),
        ["extended query"] = [Batch(Read)],
        ["prepared statement"] = [Execute("read")],
        ["prepare, execute, close"] =
        [
            Request.Create("prepare", 1, Send.Parse("once", Read), Send.Describe("once"), Send.Sync),
            Execute("once"),
            Request.Create("close", 1, Send.Close("once"), Send.Sync),
        ],
        ["transaction"] = Queries("begin", Write, "commit"),
        ["batch"] = [Batch([.. Enumerable.Repeat(Write, 20)])],
        ["pipeline"] = [Request.Pipeline(Enumerable.Repeat(Batch(Read), 20))],
        ["reset"] = Queries(Read, "SELECT pg_advisory_unlock_all(); CLOSE ALL; UNLISTEN *; RESET ALL"),
        ["local setting"] = Queries("begin", "select set_config('app.tenant', '7', true)", Read, "commit"),
        ["lastval"] = Queries("begin", Write, "select lastval()", "commit"),
    };

    [Theory]
    [InlineData("query", 1)]
    [InlineData("extended query", 1)]
    [InlineData("prepared statement", 1)]
    [InlineData("prepare, execute, close", 2)]
    [InlineData("transaction", 3)]
    [InlineData("batch", 1)]
    [InlineData("pipeline", 1)]
    [InlineData("pipeline", 20, "retry_transactions=3")]
    [InlineData("reset", 1)]
    [InlineData("local setting", 4)]
    [InlineData("lastval", 5)]
    public async Task A_unit_of_work_takes_exactly_its_round_trips(string name, int roundTrips, string keys = "")
    {
        var database = await postgres.CreateDatabaseAsync();
        await using (var owner = await postgres.ConnectAsync(database, Users.Trust))
            await owner.ExecuteAsync("create table item as select 1 as n; create table event (id serial, note text)");
        await using CountingRelay relay = new(postgres.Port);
        var config = PoolerConfig.For(postgres.Server, ("server_round_robin", 1), ("server_tls_sslmode", "disable"));
        config.Databases[database] = $"host=127.0.0.1 port={relay.Port} pool_size=2 {keys}";
        await using var pooler = await DcpProcess.StartAsync(config.WithoutBackgroundWork());
        using RawClient first = await LogInAsync(),
            second = await LogInAsync(),
            third = await LogInAsync();
        foreach (var sql in (string[])["begin; select 1", "commit"])
            await Task.WhenAll(first.QueryAsync(sql), second.QueryAsync(sql));

        // The first rounds let dcp learn. In a round, each client meets each server.
        await Eventually.EqualAsync(2 * ClientCount * roundTrips, async () =>
        {
            relay.ReadAndResetCounts();
            foreach (var client in (RawClient[])[first, second, third, first, second, third])
            {
                foreach (var request in s_units[name])
                    Assert.DoesNotContain(await client.QueryAsync(request), line =>
                        line.StartsWith("error", StringComparison.Ordinal)
                    );
                await pooler.WaitForConsoleAsync("SHOW SERVERS", servers => servers.AsSpan().Count("|idle|") == 2);
            }

            return relay.ReadAndResetCounts().RoundTrips;
        });

        async Task<RawClient> LogInAsync()
        {
            var client = await RawClient.LogInAsync(pooler.Port, database, Users.Trust);
            await client.QueryAsync(Request.Create("prepare", 1, Send.Parse("read", Read), Send.Sync));
            return client;
        }
    }

    private static Request[] Queries(params string[] statements) => [.. statements.Select(Request.Query)];

    private static Request Execute(string name) => Request.Create(name, 1, Send.Bind(name), Send.Execute, Send.Sync);

    private static Request Batch(params string[] statements) =>
        Request.Create(
            statements[0],
            1,
            statements
                .SelectMany(sql => (Action<IBufferWriter<byte>>[])[Send.Parse("", sql), Send.Bind(""), Send.Execute])
                .Append(Send.Sync)
        );
}
