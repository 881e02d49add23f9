using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Pooler;

/// <summary>
/// Many clients share few servers and cancel at random moments. Queries of other clients must never be canceled.
/// </summary>
public sealed class CancelStressTests(PostgresFixture postgres)
{
    private const int ClientCount = 16;
    private const int QueriesPerClient = 40;
    private const string QueryCanceledState = "57014";

    [Theory]
    [InlineData("transaction")]
    [InlineData("statement")]
    public async Task Only_the_client_that_sent_the_cancel_request_is_cancelled(string poolMode)
    {
        var config = PoolerConfig.For(
            postgres.Server,
            ("default_pool_size", 3),
            ("pool_mode", poolMode),
            ("reactors", 2)
        );
        await using var pooler = await DcpProcess.StartAsync(config);
        var canceledCounts = await Task.WhenAll(
            Enumerable.Range(0, ClientCount).Select(clientNumber => RunClientAsync(pooler, clientNumber))
        );

        Assert.True(canceledCounts.Sum() > 0, "no cancel ever came in time");
        Assert.Equal("1", await (await pooler.ConnectAsync()).ScalarAsync("select 1"));
    }

    /// <summary>Odd clients cancel, even ones never do. Returns the number of canceled queries.</summary>
    private static async Task<int> RunClientAsync(PoolerProcess pooler, int clientNumber)
    {
        await using var connection = await pooler.ConnectAsync();
        Random random = new(clientNumber);
        int cancelsSent = 0,
            canceledCount = 0;
        for (var i = 0; i < QueriesPerClient; i++)
        {
            var marker = $"{clientNumber}/{i}";
            await using NpgsqlCommand command = new(
                $"select '{marker}' from pg_sleep({random.Next(4, 25)} / 1000.0)",
                connection
            );
            var cancelTask = Task.CompletedTask;
            if (clientNumber % 2 == 1 && random.Next(2) == 0)
            {
                cancelsSent++;
                var delayMs = random.Next(30);
                cancelTask = Task.Run(async () =>
                {
                    await Delay.ElapseAsync(delayMs);
                    command.Cancel();
                });
            }

            try
            {
                Assert.Equal(marker, await command.ExecuteScalarAsync(TestContext.Current.CancellationToken));
            }
            catch (OperationCanceledException exception)
            {
                Assert.Equal(QueryCanceledState, Assert.IsType<PostgresException>(exception.InnerException).SqlState);
                canceledCount++;
            }

            await cancelTask;
            Assert.True(
                canceledCount <= cancelsSent,
                $"client {clientNumber} was cancelled {canceledCount} times and asked for {cancelsSent}"
            );
        }

        return canceledCount;
    }
}
