using Dcp.SystemTests.Support;

namespace Dcp.Tests.Simulation.Random;

/// <summary>Settings meet an operator's events. <see cref="RandomTests"/> describes the variables for seeds.</summary>
public sealed class OperatorTests
{
    [Fact]
    public void Every_setting_has_values_to_draw_or_a_reason_why_it_has_none()
    {
        Assert.Empty(SettingValues.Undecided);
        Assert.Empty(SettingValues.Unknown);
    }

    [Fact]
    public async Task With_random_settings_every_disconnect_has_a_reason_in_the_manual()
    {
        var firstSeed = RandomTests.ReadIntVariable("DCP_SIM_FIRST", 1);
        var seedCount = RandomTests.ReadIntVariable("DCP_SIM_SEEDS", Effort.Choose(4, 20));
        await RunAllAsync(Enumerable.Range(firstSeed, seedCount).Select(seed => OperatorRun.WithAllEvents(seed)));
    }

    [Fact]
    public async Task With_every_pair_of_values_every_disconnect_has_a_reason_in_the_manual()
    {
        Assert.SkipWhen(Effort.Choose(0, 1) == 0, "only with --all");
        OperatorRun[] runs =
        [
            .. DrawnSettings.CoverAllPairs().Select((set, seed) => OperatorRun.WithAllEvents(seed, set)),
        ];
        TestContext.Current.TestOutputHelper!.WriteLine(
            $"{runs.Length} sets of {SettingValues.Factors.Count} settings"
        );

        await RunAllAsync(runs);

        Assert.Equal([Occasion.Routine], Enum.GetValues<Occasion>().Except(runs.SelectMany(run => run.Occasions)));
    }

    [Fact]
    public async Task The_same_seed_gives_the_same_run()
    {
        var (one, two) = (OperatorRun.WithAllEvents(1), OperatorRun.WithAllEvents(1));
        await one.RunAsync();
        await two.RunAsync();

        Assert.Equal(one.Fingerprint, two.Fingerprint);
    }

    /// <summary>Lists all failures, and shows the first ones in detail.</summary>
    private static async Task RunAllAsync(IEnumerable<OperatorRun> runs)
    {
        List<(string Summary, string Detail)> failures = [];
        foreach (var run in runs)
        {
            if (await Record.ExceptionAsync(run.RunAsync) is { } failure)
                failures.Add(
                    ($"Seed {run.Seed} failed: {failure.Message}", $"Seed {run.Seed}: {failure}\n{run.Trace}")
                );
        }

        var details = failures.Take(3).Select(failure => failure.Detail);
        Assert.True(
            failures.Count == 0,
            string.Join('\n', failures.Select(failure => failure.Summary).Concat(details))
        );
    }
}
