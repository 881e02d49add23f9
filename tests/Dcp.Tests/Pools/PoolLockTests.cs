using Dcp.Server.Pools;

namespace Dcp.Tests.Pools;

public sealed class PoolLockTests
{
    [Fact]
    public void A_meter_counts_each_hold()
    {
        PoolLock poolLock = new() { Meter = new PoolLockMeter() };
        for (var i = 0; i < 3; i++)
        {
            using (poolLock.EnterScope()) { }
        }

        Assert.Equal((3, 0), (poolLock.Meter.HoldCount, poolLock.Meter.ContendedCount));
        Assert.InRange(poolLock.Meter.Quantile(0.5), 0, Math.Max(16, poolLock.Meter.MaxNanoseconds * 2));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(15)]
    [InlineData(16)]
    [InlineData(1_000)]
    [InlineData(1_234_567_890)]
    public void A_quantile_is_accurate_to_a_sixteenth(long nanoseconds)
    {
        PoolLockMeter meter = new();
        meter.OnExited((long)(nanoseconds * (System.Diagnostics.Stopwatch.Frequency / 1e9)));

        Assert.InRange(
            meter.Quantile(0.99),
            meter.TotalNanoseconds,
            meter.TotalNanoseconds + (meter.TotalNanoseconds / 16) + 1
        );
    }

    [Fact]
    public void An_unused_lock_reports_nothing() => Assert.Equal(0, new PoolLockMeter().Quantile(0.99));
}
