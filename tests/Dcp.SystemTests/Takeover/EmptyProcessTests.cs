using System.Text.RegularExpressions;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Takeover;

public sealed class EmptyProcessTests(PostgresFixture postgres)
{
    [Fact]
    public async Task An_empty_process_names_the_one_that_has_the_client_and_the_command_that_ends_both()
    {
        await using ProcessChain chain = new();
        chain.Config.Databases["app"] = $"host=127.0.0.1 port={postgres.Port}";
        await chain.StartAsync();
        await using var listener = await chain.First.ConnectAsync();
        await listener.ExecuteAsync("listen jobs");
        await chain.RestartAsync();
        var empty = chain.Current;
        await chain.RestartAsync();

        var pattern = $"old process {empty.Pid} .*has no clients.* old process {chain.First.Pid},.*kill {empty.Pid}";
        await chain.Current.WaitForConsoleAsync("SHOW PROBLEMS", rows => Regex.IsMatch(rows, pattern));
        empty.Signal(Signals.Term);
        Assert.Equal(0, await empty.WaitForExitAsync());
        Assert.Equal(0, await chain.First.WaitForExitAsync());
    }
}
