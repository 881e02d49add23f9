using Dcp.Server.Pools;

namespace Dcp.Tests.Pools;

public sealed class ConnectionLimitTests
{
    [Fact]
    public void A_lowered_limit_reports_the_excess_and_rejects_until_it_is_released()
    {
        ConnectionLimit limit = new(3);
        Assert.True(limit.TryAcquire() && limit.TryAcquire() && limit.TryAcquire());
        Assert.False(limit.TryAcquire());

        Assert.Equal(3, limit.SetMax(2));
        Assert.True(limit.IsExceeded);
        limit.Release();
        Assert.False(limit.IsExceeded || limit.TryAcquire());
        limit.Release();
        Assert.True(limit.TryAcquire());
        Assert.Equal((2, 2), (limit.Max, limit.Count));
    }

    [Fact]
    public void An_unlimited_count_is_never_exceeded()
    {
        ConnectionLimit limit = new(0);
        Assert.True(limit.TryAcquire());
        Assert.False(limit.IsExceeded);
        Assert.False(limit.TryAcquire(1));
        Assert.True(limit.TryAcquire(2));
    }

    [Fact]
    public async Task SetMax_counts_every_slot_acquired_under_the_old_limit()
    {
        for (var round = 0; round < 200; round++)
        {
            ConnectionLimit limit = new(8);
            var acquireTasks = Enumerable
                .Range(0, 4)
                .Select(_ =>
                    Task.Run(() =>
                    {
                        for (var i = 0; i < 4; i++)
                            limit.TryAcquire();
                    })
                )
                .ToArray();
            var acquiredCount = limit.SetMax(4);
            await Task.WhenAll(acquireTasks);
            Assert.InRange(limit.Count, 0, Math.Max(4, acquiredCount));
        }
    }
}
