using Dcp.Server.Takeover;
using Dcp.Simulation;

namespace Dcp.Tests.Takeover;

public sealed class AdoptionThrottleTests
{
    [Theory]
    [InlineData(1, 1024, 128)]
    [InlineData(1, 16 * 1024, 8)]
    [InlineData(4, 16 * 1024, 32)]
    [InlineData(2, 10_000_000, 1)]
    public async Task The_backlog_of_clients_is_limited_by_their_size(int reactorCount, int length, int maxBacklog)
    {
        MemorySettings settings = new() { ReactorCount = reactorCount, Clock = TimeProvider.System };
        await using MemoryTransport transport = new(settings);
        transport.StartThreads();
        AdoptionThrottle throttle = new(transport.Reactors, Timeout.InfiniteTimeSpan);
        var backlog = 0;

        for (var client = 0; client < 3 * maxBacklog; client++)
        {
            Assert.InRange(Interlocked.Increment(ref backlog), 1, maxBacklog);
            transport.Reactors[client % reactorCount].Post(RestoreSlowly);
            throttle.OnPosted(length);
        }

        Assert.Equal(0, backlog);

        void RestoreSlowly()
        {
            Thread.SpinWait(10_000);
            Interlocked.Decrement(ref backlog);
        }
    }

    [Fact]
    public async Task A_stuck_reactor_does_not_stop_the_takeover()
    {
        await using MemoryTransport transport = new();
        AdoptionThrottle throttle = new(transport.Reactors, TimeSpan.FromMilliseconds(1));
        var isRestored = false;
        transport.Reactors[0].Post(() => isRestored = true);

        throttle.OnPosted(10_000_000);

        Assert.False(isRestored);
        transport.Run();
        Assert.True(isRestored);
    }
}
