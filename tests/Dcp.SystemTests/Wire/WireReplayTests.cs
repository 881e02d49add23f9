using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Wire;

/// <summary>
/// The same messages are sent to the database and, through the pooler, to the database: what comes back is the same,
/// message for message.
/// </summary>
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
                    data.Add(name, ReplayPoolers.Split);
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
            await RunScenarioAsync(script, ReplayPoolers.Direct)
        );
        var received = await RunScenarioAsync(script, mode);
        Assert.True(direct == received, $"Directly:\n{direct}\n\nThrough the pooler:\n{received}");
    }

    private async Task<string> RunScenarioAsync(WireScript script, string mode)
    {
        var database = await poolers.EmptyDatabaseAsync(mode, script.SetupSql);
        using var client = await WireClient.ConnectAsync(
            poolers.GetPort(mode),
            mode == ReplayPoolers.Split ? new Splitter(TestContext.Current.Test!.TestDisplayName) : null
        );
        if (await client.StartAsync(script, database))
        {
            using var changer =
                mode is "transaction" or ReplayPoolers.Split && !script.PinsServer
                    ? await ServerSwitcher.StartAsync(poolers.GetPort(mode), database)
                    : null;
            foreach (var step in script.Steps)
            {
                var (code, count) = Send.GetAwaited(step);
                if (!await client.SendMessagesAsync(step) || !await client.ReadUntilAsync(code, count))
                    break;
                if (changer is not null && client.Received[^1] == "Z I")
                    await changer.SwitchAsync();
            }
        }

        return string.Join('\n', client.Received);
    }
}
