using System.Net.Sockets;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Pooler;

/// <summary>More clients than the limit of open files allows.</summary>
public sealed class FileLimitTests(PostgresFixture postgres)
{
    /// <param name="openFiles">
    /// With a limit of 200, clients are accepted one at a time from the start; with 300, only once many are connected.
    /// </param>
    [Theory]
    [InlineData(200)]
    [InlineData(300)]
    public async Task Without_descriptors_new_clients_wait_in_the_backlog_and_connected_ones_are_served(int openFiles)
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 4)),
            openFiles: openFiles
        );
        await using var earlyClient = await pooler.ConnectAsync(database);
        List<TcpClient> extraClients = [];
        try
        {
            // Fewer than the limit and the backlog allow, or the last ones would not even be connected.
            for (var i = 0; i < openFiles - 30; i++)
            {
                TcpClient client = new();
                extraClients.Add(client);
                await client.ConnectAsync("127.0.0.1", pooler.Port, TestContext.Current.CancellationToken);
            }

            await pooler.WaitForLogAsync($"has stopped: close to the limit of {openFiles} open files");

            // Descriptors are kept for the servers that connected clients need.
            await earlyClient.ExecuteAsync("begin");
            Assert.Equal("1", await earlyClient.ScalarAsync("select 1"));

            // The console on the Unix socket reports the problem; other clients get an error.
            var conninfoPrefix = $"host={pooler.Directory} port={pooler.Port} user={Users.Admin} dbname=";
            var expectedProblem = $"|close to the limit of {openFiles} open files";
            await Eventually.MatchAsync(
                async () =>
                    (await Tool.PsqlAsync($"{conninfoPrefix}pgbouncer", "SHOW PROBLEMS")).EnsureSuccess().Output,
                problems => problems.Contains(expectedProblem, StringComparison.Ordinal)
            );

            var rejectedLogin = await Tool.PsqlAsync($"{conninfoPrefix}{database}", "select 1");
            Assert.Contains("no more connections allowed (open files)", rejectedLogin.Error, StringComparison.Ordinal);
        }
        finally
        {
            extraClients.ForEach(client => client.Dispose());
        }

        await using var lateClient = await pooler.ConnectAsync(database);
        Assert.Equal("2", await lateClient.ScalarAsync("select 2"));
        await pooler.WaitForEndOfProblemAsync("files|");
        Assert.False(pooler.HasExited);
        Assert.DoesNotContain("failed", await pooler.StopAndReadLogAsync());
    }
}
