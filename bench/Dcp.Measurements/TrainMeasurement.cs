using System.Globalization;
using System.Text.Json;
using Dcp.SystemTests.Cockroach.Fake;
using Dcp.SystemTests.Support;

namespace Dcp.Measurements;

/// <summary>
/// The train workload under SERIALIZABLE, whose transactions collide, with and without retry_transactions: what its
/// clients have to retry themselves. The conflicts are PostgreSQL's own, behind the fake, which is not CockroachDB.
/// Prints stats; asserts only that the data is consistent. Run with
/// <c>-class Dcp.Measurements.TrainMeasurement -showLiveOutput</c>.
/// </summary>
public sealed class TrainMeasurement(ITestOutputHelper output)
{
    private const int Rounds = 3;

    [Fact]
    public async Task Client_retries_with_and_without_pooler_retries()
    {
        await using var postgres = await PostgresServer.StartAsync();
        using FakeCluster cluster = new(postgres.Port);
        var directUri = $"postgresql://{Users.Admin}@127.0.0.1:{postgres.Port}/app";
        for (var round = 1; round <= Rounds; round++)
        {
            foreach (var maxRetries in (int[])[0, 20])
            {
                PoolerConfig config = new();
                config.Databases["app"] = $"{cluster.EntryOptions} retry_transactions={maxRetries} pool_size=24";
                await using var pooler = await DcpProcess.StartAsync(config);
                var pooledUri = $"postgresql://{Users.Admin}@127.0.0.1:{pooler.Port}/app";
                await RunWorkloadAsync("init", "train-jsonb", "--uri", directUri, "--events", "2000", "--fresh");
                // The exit code is not checked: a failed worker still reports its stats so far.
                var run = await DcpProcess.RunAsync([
                    "workload",
                    "run",
                    "train-jsonb",
                    "--uri",
                    pooledUri,
                    "-c",
                    "24",
                    "-d",
                    "10",
                    "--json",
                    "-q",
                    "--args",
                    "{\"delay\":0}",
                ]);
                await RunWorkloadAsync("verify", "train-jsonb", "--uri", directUri);
                var retryStats = (await pooler.ConsoleAsync("SHOW RETRIES")).Output.Trim();
                output.WriteLine(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"round {round}, retry_transactions={maxRetries}: exit {run.ExitCode}, {FormatStats(run.Output)}; SHOW RETRIES: {retryStats}"
                    )
                );
            }
        }
    }

    /// <summary>Transactions that write first: each takes from one of ten accounts and gives to one of three.</summary>
    [Fact]
    public async Task Transfers_with_and_without_retries_of_the_pooler()
    {
        await using var postgres = await PostgresServer.StartAsync();
        await using (var setupConnection = await postgres.ConnectAsync("app", Users.Admin))
            await setupConnection.ExecuteAsync(
                "create table accounts (id int primary key, amount int); insert into accounts select i, 0 from generate_series(1, 13) i"
            );
        var script = Path.GetTempFileName();
        await File.WriteAllTextAsync(
            script,
            "\\set a random(1, 10)\n\\set b random(11, 13)\nbegin;\nupdate accounts set amount = amount - 1 where id = :a;\nupdate accounts set amount = amount + 1 where id = :b;\nend;\n",
            TestContext.Current.CancellationToken
        );
        for (var round = 1; round <= Rounds; round++)
        {
            foreach (var maxRetries in (int[])[0, 20])
            {
                PoolerConfig config = new();
                config.Databases["app"] =
                    $"host=127.0.0.1 port={postgres.Port} retry_transactions={maxRetries} pool_size=16 connect_query='set default_transaction_isolation to serializable'";
                await using var pooler = await DcpProcess.StartAsync(config);
                string[] pgbenchArguments =
                [
                    "-n",
                    "-c",
                    "16",
                    "-T",
                    "8",
                    "-f",
                    script,
                    pooler.Conninfo("app", Users.Admin),
                ];
                var text = (await Tool.RunAsync("pgbench", pgbenchArguments)).EnsureSuccess().Output;
                var lines = text.Split('\n')
                    .Where(line =>
                        line.Contains("processed", StringComparison.Ordinal)
                        || line.Contains("failed", StringComparison.Ordinal)
                        || line.StartsWith("tps", StringComparison.Ordinal)
                    );
                var retryStats = (await pooler.ConsoleAsync("SHOW RETRIES")).Output.Trim();
                output.WriteLine(
                    $"round {round}, retry_transactions={maxRetries}: {string.Join("; ", lines)}; {retryStats}"
                );
            }
        }

        File.Delete(script);
        await using var checkConnection = await postgres.ConnectAsync("app", Users.Admin);
        Assert.Equal("0", await checkConnection.ScalarAsync("select sum(amount) from accounts"));
    }

    private static async Task<ToolResult> RunWorkloadAsync(params string[] arguments) =>
        (await DcpProcess.RunAsync(["workload", .. arguments])).EnsureSuccess();

    private static string FormatStats(string json)
    {
        using var document = JsonDocument.Parse(json);
        var run = document.RootElement;
        var cycles = run.GetProperty("operations")
            .EnumerateArray()
            .First(operation => operation.GetProperty("id").GetString() == "__cycle__")
            .GetProperty("count");
        var errors = run.GetProperty("errors").EnumerateArray().Sum(error => error.GetProperty("count").GetInt64());
        return $"{cycles} cycles, {run.GetProperty("retries")} retries by clients, {errors} errors";
    }
}
