using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Pooler;

/// <summary>
/// A PostgreSQL that ends idle sessions (idle_session_timeout), and clients whose pauses are about as long as that
/// timeout.
/// </summary>
public sealed class IdleSessionTests
{
    private const int Clients = 16;
    private const int Rounds = 20;

    [Theory]
    [InlineData("transaction")]
    [InlineData("statement")]
    public async Task A_server_that_is_ended_between_two_clients_causes_no_client_error(string mode)
    {
        await using var server = await PostgresServer.StartAsync();
        // Not for the whole server: the connections that set it up need their time.
        await using (var admin = await server.ConnectAsync("postgres", Users.Admin))
            await admin.ExecuteAsync($"alter role {Users.Trust} set idle_session_timeout = '250ms'");
        await using var pooler = await DcpProcess.StartAsync(PoolerConfig.For(server, ("pool_mode", mode)));

        await Task.WhenAll(Enumerable.Range(0, Clients).Select(QueryRepeatedlyAsync));

        await pooler.WaitForLogAsync("idle-session timeout");

        async Task QueryRepeatedlyAsync(int clientNumber)
        {
            await using var connection = await pooler.ConnectAsync();
            for (var round = 0; round < Rounds; round++)
            {
                Assert.Equal($"{round}", await connection.ScalarAsync($"select {round}"));
                // Close to the server's timeout, so that a query races with the termination.
                await Delay.ElapseAsync(244 + ((clientNumber + round) % 10));
            }
        }
    }
}
