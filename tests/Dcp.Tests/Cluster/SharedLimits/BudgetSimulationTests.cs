namespace Dcp.Tests.Cluster.SharedLimits;

/// <summary>
/// Random schedules: whatever happens in whatever order, the sum of what all nodes may open is never above a budget.
/// </summary>
public sealed class BudgetSimulationTests
{
    [Theory]
    [Trait("Category", "Long")]
    [InlineData(2, 0)]
    [InlineData(3, 100_000)]
    [InlineData(4, 200_000)]
    [InlineData(5, 300_000)]
    public void The_sum_is_never_above_the_budget(int nodeCount, int firstSeed)
    {
        for (var seed = firstSeed; seed < firstSeed + 1000; seed++)
            new BudgetSchedule(seed, nodeCount).Run();
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(5)]
    public void A_stable_group_hands_out_the_whole_of_each_budget(int nodeCount)
    {
        for (var seed = 0; seed < 60; seed++)
        {
            BudgetSchedule schedule = new(seed, nodeCount);
            schedule.Run(hasRestarts: seed % 2 == 1);
            schedule.HealCluster();
            schedule.RunWithoutFaults();
            var busyPools = schedule.GetPools(1);
            SimPool[] otherPools = [.. Enumerable.Range(2, nodeCount - 1).SelectMany(schedule.GetPools)];
            foreach (var pool in busyPools)
                pool.Demand = pool.Limits.Total;
            foreach (var pool in otherPools)
                pool.Demand = 0;
            schedule.RunUntilQuiet();
            foreach (var pool in busyPools)
                Assert.True(
                    pool.OpenCount == pool.Limits.Total - ((nodeCount - 1) * pool.Limits.Guaranteed),
                    $"seed {seed}: node 1 has {pool.OpenCount} of {pool.BudgetName}"
                );

            foreach (var pool in otherPools)
                pool.Demand = pool.Limits.Total;
            schedule.RunUntilQuiet();
            foreach (var pool in busyPools.Concat(otherPools))
                Assert.True(
                    pool.OpenCount >= (pool.Limits.Total / nodeCount) - 1,
                    $"seed {seed}: a node has {pool.OpenCount} of {pool.BudgetName}"
                );
        }
    }

    [Theory]
    [Trait("Category", "Long")]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(5)]
    public void Online_restarts_keep_a_node_s_share_and_the_budget(int nodeCount)
    {
        for (var seed = 0; seed < 300; seed++)
            new BudgetSchedule(seed, nodeCount).Run(hasRestarts: true);
    }
}
