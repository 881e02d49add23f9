using Dcp.Server.Admin;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;
using Dcp.Tests.Simulation;

namespace Dcp.Tests.Admin;

/// <summary>The console's figures for the cost of session state, and the SHOW PROBLEMS entry for a high cost.</summary>
public sealed class StateCostTests
{
    private static readonly StateCause s_listenCause = new(
        StoredFingerprint.FromSql("select add_job(1)"u8),
        "calls add_job, which runs LISTEN",
        CodeEffects: StateEffects.Listens
    );
    private static readonly StateCause s_settingCause = new(
        StoredFingerprint.FromSql("select enter(1)"u8),
        "calls enter, which sets app.id",
        CodeEffects: StateEffects.Settings
    );

    [Fact]
    public async Task The_counters_of_a_pool_are_summed_over_reactors()
    {
        await using var harness = await PoolerHarness.StartAsync(reactors: 2);
        foreach (var counters in CreatePool(harness).CountersByReactor)
        {
            (counters.Transactions, counters.StateProbes, counters.ServerResets) = (50, 1, 2);
            (counters.SettingsRestores, counters.LocalResponses) = (3, 4);
        }

        Assert.Equal(["app|app|100|2|4|6|8"], QueryShowRows(harness, "STATE_COSTS"));
    }

    [Fact]
    public async Task The_most_expensive_statement_comes_first_and_control_characters_are_replaced()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var pool = CreatePool(harness);
        AdvancePeriod(harness, pool, 10, 1, s_listenCause with { Reason = "calls \u001b[2J\nf" });
        AdvancePeriod(harness, pool, 10, 3, s_settingCause);

        Assert.Equal(
            [
                "app|app|3|3|select enter(?)|calls enter, which sets app.id",
                "app|app|1|1|select add_job(?)|calls \ufffd[2J\ufffdf",
            ],
            QueryShowRows(harness, "STATE_CAUSES")
        );
    }

    [Fact]
    public async Task The_problem_names_the_costliest_statement_and_ends_when_the_cost_drops()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var pool = CreatePool(harness);
        var problems = harness.Pooler.Log.Problems;

        AdvancePeriod(harness, pool, 10_000, 9_000, s_listenCause);
        AdvancePeriod(harness, pool, 10_000, 9_000, s_listenCause);
        Assert.Equal(
            "app/app: session state is expensive: 90 % of transactions cause a state query or a reset. "
                + "The top statement, \"select add_job(?)\", calls add_job, which runs LISTEN. "
                + "If a function leaves no session state, add it to harmless_functions.",
            Assert.Single(problems.All).Text
        );

        // This share is too small to begin a problem, but large enough to keep one.
        AdvancePeriod(harness, pool, 1_000, 200, s_settingCause);
        var problem = Assert.Single(problems.All);
        Assert.Equal(
            (ProblemKind.State, "app/app", 1, null),
            (problem.Kind, problem.Subject, problem.Count, problem.EndedAt)
        );
        Assert.Contains("which sets app.id. Use SET LOCAL", problem.Text, StringComparison.Ordinal);
        Assert.DoesNotContain("harmless_functions", problem.Text, StringComparison.Ordinal);

        AdvancePeriod(harness, pool, 1_000, 10, s_settingCause);
        Assert.NotNull(Assert.Single(problems.All).EndedAt);
    }

    [Theory]
    [InlineData(10_000, 0, 0)]
    [InlineData(10_000, 2_000, 2_000)]
    [InlineData(50, 20, 20)]
    [InlineData(20, 20, 20)]
    [InlineData(10_000, 10_000, 0)]
    public async Task A_small_share_a_few_transactions_and_a_short_burst_are_not_a_problem(
        int transactions,
        int oddPeriodCount,
        int evenPeriodCount
    )
    {
        await using var harness = await PoolerHarness.StartAsync();
        var pool = CreatePool(harness);

        foreach (var costlyTransactions in (int[])[oddPeriodCount, evenPeriodCount, oddPeriodCount, evenPeriodCount])
            AdvancePeriod(harness, pool, transactions, costlyTransactions, s_listenCause);

        Assert.Empty(harness.Pooler.Log.Problems.All);
    }

    [Fact]
    public async Task Repeated_replacements_of_servers_are_a_problem_until_they_stop()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var (pool, problems) = (CreatePool(harness), harness.Pooler.Log.Problems);
        for (var i = 0; i < 10; i++)
        {
            Assert.Empty(problems.All);
            pool.Replacements.Add("its state remains", s_listenCause);
            harness.Transport.Advance(StateCostMonitor.Period);
        }

        Assert.Matches(
            "keeps replacing server connections: its state remains.*add_job",
            Assert.Single(problems.All).Text
        );
        harness.Transport.Advance(TimeSpan.FromMinutes(2));
        Assert.NotNull(Assert.Single(problems.All).EndedAt);
    }

    [Fact]
    public async Task Expensive_schema_changes_are_a_migration_for_fifteen_minutes()
    {
        await using var world = World.Start();
        var (client, problems) = (world.Login(), world.Pooler.Log.Problems);
        var counters = world.Pools.All.Single().CountersByReactor[0];
        for (var period = 0; period < 200; period++)
        {
            if (period < 170)
                Assert.Empty(problems.All);
            if (period % 3 == 0)
                client.Execute($"create temp table t{period}");
            counters.Transactions += 200;
            counters.StateProbes += 200;
            world.Advance(StateCostMonitor.Period);
        }

        Assert.Equal(ProblemKind.State, Assert.Single(problems.Current).Kind);
    }

    [Fact]
    public async Task A_finished_migration_is_not_a_problem()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var pool = CreatePool(harness);
        AdvancePeriod(harness, pool, 220, 220, s_listenCause);
        for (var i = 0; i < 5; i++)
            AdvancePeriod(harness, pool, 5, 0, s_listenCause);

        Assert.Empty(harness.Pooler.Log.Problems.All);
    }

    [Theory]
    [InlineData(2, 200)]
    [InlineData(50, 4)]
    public async Task A_quiet_pool_has_a_problem_while_most_of_its_transactions_are_expensive(
        int periods,
        int transactions
    )
    {
        await using var harness = await PoolerHarness.StartAsync();
        var pool = CreatePool(harness);
        for (var i = 0; i < periods; i++)
            AdvancePeriod(harness, pool, transactions, transactions, s_listenCause);
        harness.Transport.Advance(StateCostMonitor.Period);

        var problems = harness.Pooler.Log.Problems;
        Assert.Contains("calls add_job, which runs LISTEN", Assert.Single(problems.All).Text, StringComparison.Ordinal);
        harness.Transport.Advance(TimeSpan.FromMinutes(6));
        Assert.NotNull(Assert.Single(problems.All).EndedAt);
    }

    [Theory]
    [InlineData("auto", 1)]
    [InlineData("always", 0)]
    public async Task Reads_of_sequences_are_a_problem_unless_the_operator_chose_them(string tracking, int count)
    {
        await using var harness = await PoolerHarness.StartAsync($"track_sequences = {tracking}");
        var pool = CreatePool(harness);
        AdvancePeriod(harness, pool, 1_000, 1_000, pool.Sequences.Cause);
        AdvancePeriod(harness, pool, 1_000, 1_000, pool.Sequences.Cause);

        string[] texts = [.. harness.Pooler.Log.Problems.All.Select(problem => problem.Text)];
        Assert.Equal(count, texts.Length);
        Assert.All(texts, text => Assert.Contains("Set track_sequences = off", text, StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_problem_ends_when_its_pool_is_removed()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var pool = CreatePool(harness);
        AdvancePeriod(harness, pool, 1_000, 1_000, s_listenCause);
        AdvancePeriod(harness, pool, 1_000, 1_000, s_listenCause);

        harness.Pooler.Host.Pools.RemovePools(pool.Database);
        harness.Transport.Advance(StateCostMonitor.Period);

        Assert.NotNull(Assert.Single(harness.Pooler.Log.Problems.All).EndedAt);
    }

    /// <summary>A pool with a client. The clock is in the middle of a period.</summary>
    private static Pool CreatePool(PoolerHarness harness)
    {
        harness.Connect("a", "app");
        harness.Transport.Advance(StateCostMonitor.Period / 2);
        return Assert.Single(harness.Pooler.Host.Pools.All);
    }

    /// <summary>Lets a period pass, in which some transactions cause a probe and a reset each.</summary>
    private static void AdvancePeriod(
        PoolerHarness harness,
        Pool pool,
        int transactions,
        int costlyTransactions,
        StateCause cause
    )
    {
        var counters = pool.CountersByReactor[0];
        counters.Transactions += transactions;
        counters.StateProbes += costlyTransactions;
        counters.ServerResets += costlyTransactions;
        var cost = pool.Database.StateCosts.GetOrAdd(pool.User.Name, cause);
        for (var i = 0; i < costlyTransactions; i++)
        {
            cost.RecordProbe();
            cost.RecordReset();
        }

        harness.Transport.Advance(StateCostMonitor.Period);
    }

    private static string[] QueryShowRows(PoolerHarness harness, string subject) =>
        [.. harness.Connect("watcher").Query($"SHOW {subject}").Rows.Select(row => string.Join('|', row))];
}
