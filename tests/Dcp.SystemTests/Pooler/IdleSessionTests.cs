using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Pooler;

/// <summary>
/// A PostgreSQL that ends idle sessions (idle_session_timeout), and clients whose pauses are about as long as that
/// timeout.
/// </summary>
public sealed class IdleSessionTests
{
    private const int ClientCount = 16;
    private const int Rounds = 20;

    [Theory]
    [InlineData("transaction")]
    [InlineData("statement")]
    public async Task A_server_that_is_ended_between_two_clients_causes_no_client_error(string poolMode)
    {
        await using var server = await PostgresServer.StartAsync();
        // Set for the role only, so that the setup connections do not time out.
        await using (var admin = await server.ConnectAsync("postgres", Users.Admin))
            await admin.ExecuteAsync($"alter role {Users.Trust} set idle_session_timeout = '250ms'");
        await using var pooler = await DcpProcess.StartAsync(PoolerConfig.For(server, ("pool_mode", poolMode)));

        await Task.WhenAll(Enumerable.Range(0, ClientCount).Select(QueryRepeatedlyAsync));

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
