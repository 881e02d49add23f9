using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Takeover;

/// <summary>Restarts by <c>-R</c> without an effect on clients: active, idle and new ones.</summary>
public sealed class TakeoverLoadTests(PostgresFixture postgres) : IDisposable
{
    private const int RestartCount = 10;
    private readonly SharedTempDirectory _socketDirectory = new();
    private readonly CancellationTokenSource _stopSource = new();

    public void Dispose()
    {
        _stopSource.Dispose();
        _socketDirectory.Dispose();
    }

    [Theory]
    [InlineData("transaction", "io_uring")]
    [InlineData("transaction", "sockets")]
    [InlineData("session", "io_uring")]
    public async Task Ten_restarts_under_load_lose_no_connection_and_no_response(string poolMode, string transport)
    {
        var database = await postgres.CreateDatabaseAsync();
        var config = PoolerConfig.For(
            postgres.Server,
            ("pool_mode", poolMode),
            ("transport", transport),
            ("default_pool_size", poolMode == "session" ? 20 : 4),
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
            List<NpgsqlConnection> activeClients = [],
                idleClients = [];
            for (var i = 0; i < 8; i++)
                activeClients.Add(await pooler.ConnectAsync(database));
            for (var i = 0; i < 4; i++)
                idleClients.Add(await pooler.ConnectAsync(database));
            foreach (var client in idleClients)
                await client.ExecuteAsync($"set application_name to 'rests {idleClients.IndexOf(client)}'");
            var port = pooler.Port;
            Task<int>[] clientTasks =
            [
                .. activeClients.Select((client, i) => Task.Run(() => RunTransactionsAsync(client, i))),
                Task.Run(() => ChurnConnectionsAsync(port, database)),
            ];

            for (var restart = 0; restart < RestartCount; restart++)
            {
                var oldPooler = pooler;
                pooler = await DcpProcess.TakeOverAsync(config, oldPooler);
                Assert.Equal(0, await oldPooler.WaitForExitAsync());
                await oldPooler.DisposeAsync();
                Assert.All(clientTasks, task => Assert.False(task.IsFaulted, task.Exception?.ToString()));
            }

            await _stopSource.CancelAsync();
            var completedCounts = await Task.WhenAll(clientTasks);
            Assert.All(completedCounts, count => Assert.True(count > 0));
            Assert.Equal($"{completedCounts[..^1].Sum()}", await idleClients[0].ScalarAsync("select count(*) from t"));
            for (var i = 0; i < idleClients.Count; i++)
                Assert.Equal($"rests {i}", await idleClients[i].ScalarAsync("show application_name"));
            foreach (var client in activeClients.Concat(idleClients))
                await client.DisposeAsync();
        }
        finally
        {
            await pooler.DisposeAsync();
        }
    }

    /// <summary>Transactions of several steps, by prepared statements, over one connection to the end.</summary>
    private async Task<int> RunTransactionsAsync(NpgsqlConnection client, int clientNumber)
    {
        await using NpgsqlCommand insertCommand = new("insert into t values ($1, $2)", client)
        {
            Parameters =
            {
                new NpgsqlParameter<int> { TypedValue = clientNumber },
                new NpgsqlParameter<int>(),
            },
        };
        await insertCommand.PrepareAsync(CancellationToken.None);
        var count = 0;
        while (!_stopSource.IsCancellationRequested)
        {
            await using var transaction = await client.BeginTransactionAsync(CancellationToken.None);
            ((NpgsqlParameter<int>)insertCommand.Parameters[1]).TypedValue = count;
            Assert.Equal(1, await insertCommand.ExecuteNonQueryAsync(CancellationToken.None));
            await transaction.CommitAsync(CancellationToken.None);
            count++;
        }

        return count;
    }

    private async Task<int> ChurnConnectionsAsync(int port, string database)
    {
        var count = 0;
        while (!_stopSource.IsCancellationRequested)
        {
            await using var client = await Connections.OpenAsync(port, database, Users.Trust);
            Assert.Equal("1", await client.ScalarAsync("select 1"));
            count++;
        }

        return count;
    }
}
