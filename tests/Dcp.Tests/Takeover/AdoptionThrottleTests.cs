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
        await using MemoryTransport transport = new(new MemorySettings { ReactorCount = reactorCount });
        AdoptionThrottle throttle = new(transport.Reactors);
        List<int> backlogs = [];
        var backlog = 0;

        for (var client = 0; client < 3 * maxBacklog; client++)
        {
            backlog++;
            transport.Reactors[client % reactorCount].Post(() => backlog--);
            var pause = throttle.OnPostedAsync(length);
            if (pause.IsCompleted)
                continue;

            backlogs.Add(backlog);
            transport.Run();
            Assert.True(pause.IsCompleted);
        }

        Assert.Equal([maxBacklog, maxBacklog, maxBacklog], backlogs);
    }
}
