using System.Globalization;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Isolation;

/// <summary>
/// A client must find the same state on a server as after a new login, plus its own changes. A case has the name of its
/// way and a number; <c>DCP_ISOLATION_CASE=trigger/17</c> runs only that one. The slow cases begin at
/// <c>DCP_ISOLATION_SEED</c>, and <c>DCP_ISOLATION_COUNT</c> is their number for each way.
/// </summary>
[Collection(nameof(IsolationStage))]
public sealed class LeftBehindTests(IsolationStage stages)
{
    private const int SlowCases = 300;
    private const int SlowSeed = 1000;
    private const int Told = 3;

    private static readonly string[]? s_only = Environment.GetEnvironmentVariable("DCP_ISOLATION_CASE")?.Split('/');

    public static TheoryData<string> Ways =>
        [.. Way.All.Select(way => way.Name).Where(name => s_only is null || s_only[0] == name)];

    /// <summary>The plainest form: one message, and the client leaves. Everything else is tried by chance.</summary>
    [Theory]
    [MemberData(nameof(Ways))]
    public async Task A_setting_a_tenant_and_a_lock_are_gone_with_their_client(string name)
    {
        var way = Way.All.Single(way => way.Name == name);
        var stage = await stages.ForAsync(way);
        List<string> differences = [];
        foreach (var sample in Leaving.Samples.Where(sample => sample.Setting is not null || !way.SettingsOnly))
        {
            var i = Leaving.All.IndexOf(sample);
            // Only hidden statements keep the setting's name: no pooler may learn it from a statement.
            var leaving = !way.Hidden && sample.IsCustom ? Leaving.Set(stage.FreshName(), sample.Value) : sample;
            await using (var client = await stage.ConnectAsync(Users.Trust))
            {
                Assert.Equal("", await client.TellAsync(Telling.Simply(way, leaving, i)));
                await client.Pooled.LeaveAsync();
            }

            using var newcomer = await stage.NewcomerAsync(Users.Trust);
            var difference = (await Look.TakeAsync(newcomer, stage.Names)).Against(stage.Fresh(Users.Trust));
            if (difference.Length == 0)
                continue;
            differences.Add($"{way.Sql(leaving, i)}, which does: {leaving.Sql}\n{difference}");
            await stage.StartAnewAsync();
        }

        differences.AddRange(stage.TakeFindings());
        Assert.True(differences.Count == 0, $"The next client sees, after\n{string.Join('\n', differences)}");
    }

    [Theory]
    [MemberData(nameof(Ways))]
    public Task Session_state_reaches_no_other_client(string way) =>
        s_only is null
            ? RunAsync(way, 0, Way.All.Single(one => one.Name == way).Cases)
            : RunAsync(way, int.Parse(s_only[1], CultureInfo.InvariantCulture), 1);

    [Theory]
    [MemberData(nameof(Ways))]
    [Trait("Category", "Slow")]
    public Task Whatever_a_client_leaves_in_its_session_reaches_nobody_else(string way)
    {
        Assert.SkipWhen(s_only is not null, "Only one case is asked for.");
        var seed = Environment.GetEnvironmentVariable("DCP_ISOLATION_SEED");
        var count = Environment.GetEnvironmentVariable("DCP_ISOLATION_COUNT");
        return RunAsync(
            way,
            seed is null ? SlowSeed : int.Parse(seed, CultureInfo.InvariantCulture),
            count is null ? SlowCases : int.Parse(count, CultureInfo.InvariantCulture)
        );
    }

    private async Task RunAsync(string name, int first, int count)
    {
        var way = Way.All.Single(way => way.Name == name);
        var stage = await stages.ForAsync(way);
        SortedDictionary<int, string> failures = [];
        for (var number = first; number < first + count; number++)
        {
            if (await new IsolationCase(stage, way, number).RunAsync() is { Length: > 0 } failure)
                failures[number] = failure;
        }

        var findings = string.Join('\n', stage.TakeFindings());
        Assert.True(
            failures.Count == 0 && findings.Length == 0,
            $"{failures.Count} of {count} cases failed: {string.Join(", ", failures.Keys)}\n\n{string.Join('\n', failures.Values.Take(Told))}{findings}"
        );
    }
}
