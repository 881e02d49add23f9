using Dcp.Server.Pools;

namespace Dcp.Tests.Pools;

public sealed class ConnectionLimitTests
{
    [Fact]
    public void A_lowered_limit_reports_the_excess_and_rejects_until_it_is_released()
    {
        ConnectionLimit budget = new(3);
        Assert.True(budget.TryAcquire() && budget.TryAcquire() && budget.TryAcquire());
        Assert.False(budget.TryAcquire());

        Assert.Equal(3, budget.SetMax(2));
        Assert.True(budget.IsExceeded);
        budget.Release();
        Assert.False(budget.IsExceeded || budget.TryAcquire());
        budget.Release();
        Assert.True(budget.TryAcquire());
        Assert.Equal((2, 2), (budget.Max, budget.Count));
    }

    [Fact]
    public void An_unlimited_count_is_never_exceeded()
    {
        ConnectionLimit budget = new(0);
        Assert.True(budget.TryAcquire());
        Assert.False(budget.IsExceeded);
        Assert.False(budget.TryAcquire(1));
        Assert.True(budget.TryAcquire(2));
    }

    [Fact]
    public async Task Lowering_the_limit_returns_the_maximum_of_connections_that_can_exist()
    {
        for (var round = 0; round < 200; round++)
        {
            ConnectionLimit budget = new(8);
            var takers = Enumerable
                .Range(0, 4)
                .Select(_ =>
                    Task.Run(() =>
                    {
                        for (var i = 0; i < 4; i++)
                            budget.TryAcquire();
                    })
                )
                .ToArray();
            var taken = budget.SetMax(4);
            await Task.WhenAll(takers);
            Assert.InRange(budget.Count, 0, Math.Max(4, taken));
        }
    }
}
