using Dcp.Server.Pools;

namespace Dcp.Tests.Pools;

/// <summary>All times are in milliseconds.</summary>
public sealed class RefreshScheduleTests
{
    private static readonly PoolTime s_time = new(1000);

    [Theory]
    [InlineData(10, 1, false, false, 8500, 1010)]
    [InlineData(1000, 20, false, false, 21_000, 21_000)]
    [InlineData(10, 1, true, false, 10, 10)]
    [InlineData(10, 1, true, true, 8500, 8500)]
    public void The_outcome_decides_the_next_refresh(
        long duration,
        int pauseFactor,
        bool needsRetry,
        bool canWait,
        long dueAt,
        long dueAtAfterChange
    )
    {
        RefreshOutcome outcome = new(StartedAt: 0, pauseFactor, TimeSpan.Zero, needsRetry, canWait);

        var schedule = default(RefreshSchedule).Begin(0, s_time).End(outcome, duration, s_time);

        Assert.Equal((dueAt, dueAtAfterChange), (schedule.DueAt, (schedule with { IsStale = true }).DueAt));
    }

    [Theory]
    [InlineData(9_900, false)]
    [InlineData(10_000, true)]
    public void Clients_wait_only_for_a_refresh_that_has_begun_late(long startedAt, bool isAwaited) =>
        Assert.Equal(
            isAwaited,
            new RefreshSchedule(0, 8500, IsStale: false).Begin(startedAt, s_time).IsOverdue(12_000, s_time)
        );

    [Fact]
    public void A_request_during_a_refresh_needs_another_one()
    {
        var running = default(RefreshSchedule).Begin(0, s_time) with { IsRequired = true };

        var schedule = running.End(new(0, 1, TimeSpan.Zero, NeedsRetry: false, CanWait: false), 10, s_time);

        Assert.True(schedule.IsOverdue(10, s_time));
    }
}
