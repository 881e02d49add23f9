using Dcp.Tests.Simulation.Random;

namespace Dcp.Tests.Simulation.Commits;

/// <summary>
/// Runs random programs amid cancels, timeouts and faults, and compares what each client was told with what was
/// committed. A failure has the number of histories for each kind of violation, and the shortest of them.
/// </summary>
/// <remarks>
/// DCP_COMMIT_HISTORIES sets the number of histories for each configuration, and DCP_COMMIT_FIRST the first seed. Each
/// seed has 50 histories. To repeat one seed, use <c>DCP_COMMIT_FIRST=N DCP_COMMIT_HISTORIES=50</c>.
/// </remarks>
[WholeRequests("Some seeds split requests, and the others must reach the retries that need a whole one.")]
[Trait("Category", "Long")]
public sealed class CommitSafetyTests(ITestOutputHelper output)
{
    private const int DefaultHistoryCount = 2000;

    [Fact]
    public Task No_write_is_lost_doubled_or_misreported_by_default() => CheckAsync(Retries.Default);

    [Fact]
    public Task No_write_is_lost_doubled_or_misreported_with_retry_serialization() => CheckAsync(Retries.Serialization);

    [Fact]
    public Task No_write_is_lost_doubled_or_misreported_with_retry_transactions() => CheckAsync(Retries.Transactions);

    private async Task CheckAsync(Retries retries)
    {
        var firstSeed = RandomTests.ReadIntVariable("DCP_COMMIT_FIRST", 1);
        var historyCount = RandomTests.ReadIntVariable("DCP_COMMIT_HISTORIES", DefaultHistoryCount);
        Tally tally = new();

        foreach (var seed in Enumerable.Range(firstSeed, Math.Max(1, historyCount / CommitWorld.HistoryCount)))
        {
            await using CommitWorld world = new(seed, retries, tally);
            world.Run();
        }

        Assert.False(tally.HasViolations, $"{tally}");
        output.WriteLine($"{tally}");
        if (historyCount >= DefaultHistoryCount)
            AssertCoverage(tally, retries);
    }

    private static void AssertCoverage(Tally tally, Retries retries)
    {
        var situations = Enum.GetValues<Situation>()
            .Where(situation => situation != Situation.ReplayCommitted || retries == Retries.Transactions);
        var expected = situations.Cast<Enum>().Concat(Enum.GetValues<FaultKind>().Cast<Enum>());
        Assert.All(expected, key => Assert.True(tally[key] > 0, $"No history has reached {key}."));
    }
}
