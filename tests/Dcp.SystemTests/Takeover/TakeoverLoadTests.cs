using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Takeover;

/// <summary>Restarts by <c>-R</c> without an effect on clients: active, idle and new ones.</summary>
public sealed class TakeoverLoadTests(PostgresFixture postgres) : IDisposable
{
    private const int Restarts = 10;
    private readonly SharedTempDirectory _socketDirectory = new();
    private readonly CancellationTokenSource _stop = new();

    public void Dispose()
    {
        _stop.Dispose();
        _socketDirectory.Dispose();
    }

    [Theory]
    [InlineData("transaction", "io_uring")]
    [InlineData("transaction", "sockets")]
    [InlineData("session", "io_uring")]
    public async Task Ten_restarts_under_load_lose_no_connection_and_no_response(string mode, string transport)
    {
        var database = await postgres.CreateDatabaseAsync();
        var config = PoolerConfig.For(
            postgres.Server,
            ("pool_mode", mode),
            ("transport", transport),
            ("default_pool_size", mode == "session" ? 20 : 4),
            ("unix_socket_dir", _socketDirectory.Path)
        );
        var pooler = await DcpProcess.StartAsync(config);
        try
        {
            (
                await Tool.PsqlAsync(
                    pooler.Conninfo(database),
                    "create table t(client int, i int)",
                    password: Users.Password
                )
            ).EnsureSuccess();
            List<NpgsqlConnection> working = [],
                idle = [];
            for (var i = 0; i < 8; i++)
                working.Add(await pooler.ConnectAsync(database));
            for (var i = 0; i < 4; i++)
                idle.Add(await pooler.ConnectAsync(database));
            foreach (var client in idle)
                await client.ExecuteAsync($"set application_name to 'rests {idle.IndexOf(client)}'");
            var port = pooler.Port;
            Task<int>[] work =
            [
                .. working.Select((client, i) => Task.Run(() => RunTransactionsAsync(client, i))),
                Task.Run(() => ChurnConnectionsAsync(port, database)),
            ];

            for (var restart = 0; restart < Restarts; restart++)
            {
                var old = pooler;
                pooler = await DcpProcess.TakeOverAsync(config, old);
                Assert.Equal(0, await old.WaitForExitAsync());
                await old.DisposeAsync();
                Assert.All(work, task => Assert.False(task.IsFaulted, task.Exception?.ToString()));
            }

            await _stop.CancelAsync();
            var completedCounts = await Task.WhenAll(work);
            Assert.All(completedCounts, count => Assert.True(count > 0));
            Assert.Equal($"{completedCounts[..^1].Sum()}", await idle[0].ScalarAsync("select count(*) from t"));
            for (var i = 0; i < idle.Count; i++)
                Assert.Equal($"rests {i}", await idle[i].ScalarAsync("show application_name"));
            foreach (var client in working.Concat(idle))
                await client.DisposeAsync();
        }
        finally
        {
            await pooler.DisposeAsync();
        }
    }

    /// <summary>Transactions of several steps, by prepared statements, over one connection to the end.</summary>
    private async Task<int> RunTransactionsAsync(NpgsqlConnection client, int number)
    {
        await using NpgsqlCommand insert = new("insert into t values ($1, $2)", client)
        {
            Parameters =
            {
                new NpgsqlParameter<int> { TypedValue = number },
                new NpgsqlParameter<int>(),
            },
        };
        await insert.PrepareAsync(CancellationToken.None);
        var count = 0;
        while (!_stop.IsCancellationRequested)
        {
            await using var transaction = await client.BeginTransactionAsync(CancellationToken.None);
            ((NpgsqlParameter<int>)insert.Parameters[1]).TypedValue = count;
            Assert.Equal(1, await insert.ExecuteNonQueryAsync(CancellationToken.None));
            await transaction.CommitAsync(CancellationToken.None);
            count++;
        }

        return count;
    }

    private async Task<int> ChurnConnectionsAsync(int port, string database)
    {
        var count = 0;
        while (!_stop.IsCancellationRequested)
        {
            await using var client = await Connections.OpenAsync(port, database, Users.Trust);
            Assert.Equal("1", await client.ScalarAsync("select 1"));
            count++;
        }

        return count;
    }
}
