using Dcp.Server.Admin;
using Dcp.Server.Hosting;

namespace Dcp.Tests.Hosting;

public sealed class ShutdownWaitTests
{
    [Theory]
    [InlineData("WaitForClients", 1, 0, "waiting for 1 client to disconnect")]
    [InlineData("WaitForServers", 3, 2, "waiting for 2 servers in use")]
    [InlineData("WaitForServers", 3, 0, "disconnecting 3 clients")]
    [InlineData("Immediate", 3, 2, "disconnecting 3 clients")]
    [InlineData("WaitForClients", 0, 0, "no clients are connected")]
    public void The_shutdown_message_counts_the_remaining_clients_or_servers(
        string mode,
        int clients,
        int servers,
        string expected
    ) => Assert.Equal(expected, ShutdownWait.Describe(Enum.Parse<ShutdownMode>(mode), clients, servers));
}
