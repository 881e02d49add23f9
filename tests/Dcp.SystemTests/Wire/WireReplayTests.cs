using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Wire;

/// <summary>
/// Sends the same messages directly and through the pooler. The responses must match, message for message.
/// </summary>
[Trait("Category", "Smoke")]
public sealed class WireReplayTests(ReplayPoolers poolers) : IClassFixture<ReplayPoolers>
{
    public static TheoryData<string, string> Scripts
    {
        get
        {
            TheoryData<string, string> data = [];
            foreach (var (name, script) in WireScripts.All)
            {
                foreach (var mode in script.Modes)
                    data.Add(name, mode);
                if (script.Modes.Contains("transaction"))
                    data.Add(name, ReplayPoolers.SplitMode);
            }

            return data;
        }
    }

    [Theory]
    [MemberData(nameof(Scripts))]
    public async Task A_client_gets_the_same_messages_from_the_pooler_as_from_the_database(string name, string mode)
    {
        var script = WireScripts.All[name];
        var direct = await poolers.GetDirectResponseAsync(name, async () =>
            await RunScenarioAsync(script, ReplayPoolers.DirectMode)
        );
        var received = await RunScenarioAsync(script, mode);
        Assert.True(direct == received, $"Directly:\n{direct}\n\nThrough the pooler:\n{received}");
    }

    /// <summary>After a pause, dcp holds back the response until it knows that the server is alive.</summary>
    [Theory]
    [InlineData("transaction")]
    [InlineData("statement")]
    public async Task Rows_before_a_fatal_error_arrive_from_a_server_that_was_idle(string mode)
    {
        var script = WireScripts.All["the server ends the session"];

        Assert.Equal(
            await RunScenarioAsync(script, ReplayPoolers.DirectMode),
            await RunScenarioAsync(script, mode, pause: TimeSpan.FromMilliseconds(600))
        );
    }

    /// <param name="pause">The time before each step.</param>
    private async Task<string> RunScenarioAsync(WireScript script, string mode, TimeSpan pause = default)
    {
        var database = await poolers.ResetDatabaseAsync(mode, script.SetupSql);
        using var client = await WireClient.ConnectAsync(
            poolers.GetPort(mode),
            mode == ReplayPoolers.SplitMode ? new Splitter(TestContext.Current.Test!.TestDisplayName) : null
        );
        if (await client.TryLogInAsync(script, database))
        {
            using var switcher =
                mode is "transaction" or ReplayPoolers.SplitMode && !script.PinsServer
                    ? await ServerSwitcher.StartAsync(poolers.GetPort(mode), database)
                    : null;
            foreach (var step in script.Steps)
            {
                await Delay.ElapseAsync(pause);
                var (code, count) = Send.GetExpectedEnd(step);
                if (!await client.SendMessagesAsync(step) || !await client.ReadUntilAsync(code, count))
                    break;
                if (switcher is not null && client.Received[^1] == "Z I")
                    await switcher.SwitchAsync();
            }
        }

        return string.Join('\n', client.Received);
    }
}
