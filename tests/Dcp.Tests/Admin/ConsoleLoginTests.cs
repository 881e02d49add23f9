using Dcp.Cli.Admin;
using Dcp.Client;
using Dcp.Terminal;

namespace Dcp.Tests.Admin;

public sealed class ConsoleLoginTests
{
    [Fact]
    public async Task A_missing_socket_raises_the_question_whether_dcp_runs()
    {
        var socket = Path.Combine(Path.GetTempPath(), $"{Guid.NewGuid():N}.sock");
        SimpleQuerySettings settings = new(
            SimpleQuerySettings.SocketOf(socket),
            "pgbouncer",
            "pgbouncer",
            null,
            "test"
        );

        var failure = await Assert.ThrowsAsync<OutsideFailedException>(() =>
            ConsoleLogin.ConnectAsync(settings, TestContext.Current.CancellationToken)
        );

        Assert.Equal(
            $"cannot reach the console at {socket}: the socket does not exist; is dcp running?",
            failure.Message
        );
    }
}
