using Dcp.Net;
using Dcp.Simulation;

namespace Dcp.Tests.Net.Memory;

public sealed class MemoryTimeTests : IAsyncDisposable
{
    private readonly MemoryTransport _transport = new(new MemorySettings { ReactorCount = 2 });

    public ValueTask DisposeAsync() => _transport.DisposeAsync();

    [Fact]
    public void Timers_fire_in_order_whichever_reactor_has_them()
    {
        List<string> firedTimers = [];
        void ScheduleAt(int reactorIndex, int seconds, string name) =>
            _transport
                .Reactors[reactorIndex]
                .Schedule(TimeSpan.FromSeconds(seconds), () =>
                    firedTimers.Add($"{name}@{_transport.Clock.GetTimestamp() / 10_000_000}")
                );
        ScheduleAt(0, 3, "c");
        ScheduleAt(1, 1, "a");
        ScheduleAt(0, 2, "b");
        using var timer = _transport.Clock.CreateTimer(
            _ => firedTimers.Add("clock"),
            null,
            TimeSpan.FromSeconds(2.5),
            Timeout.InfiniteTimeSpan
        );
        var canceledTimer = _transport.Reactors[0].Schedule(TimeSpan.FromSeconds(1), () => firedTimers.Add("never"));
        canceledTimer.Cancel();
        _transport.Advance(TimeSpan.FromSeconds(2.6));
        Assert.Equal(["a@1", "b@2", "clock"], firedTimers);
        _transport.Advance(TimeSpan.FromSeconds(0.4));
        Assert.Equal("c@3", firedTimers[^1]);
    }

    [Fact]
    public void Tasks_that_wait_on_the_clock_wait_for_Advance_and_resume_on_their_reactor()
    {
        Reactor? resumedOn = null;
        async Task WaitAsync()
        {
            await Task.Delay(TimeSpan.FromMinutes(1), _transport.Clock);
            resumedOn = Reactor.Current;
        }

        _transport.Reactors[1].Post(() => _ = WaitAsync());
        _transport.Advance(TimeSpan.FromSeconds(59));
        Assert.Null(resumedOn);
        _transport.Advance(TimeSpan.FromSeconds(1));
        Assert.Same(_transport.Reactors[1], resumedOn);
    }

    [Fact]
    public void Offloaded_work_runs_within_the_run()
    {
        var result = 0;
        async Task WorkAsync() => result = await Reactor.Current!.OffloadAsync(() => 42);
        _transport.Reactors[0].Post(() => _ = WorkAsync());
        _transport.Run();
        Assert.Equal(42, result);
    }

    [Fact]
    public void Closing_waits_for_a_slow_reader_until_the_linger_timeout()
    {
        System.Net.IPEndPoint endPoint = new(System.Net.IPAddress.Loopback, 1);
        Connection? serverSide = null;
        _transport.Listen(endPoint, ListenSettings.Default, connection => serverSide = connection);
        var peer = MemoryPeer.Connect(_transport, endPoint);
        peer.Pause();
        MemoryTransport.RunInContext(serverSide!.Reactor, () =>
        {
            serverSide.Write(new byte[1_000_000]);
            serverSide.Close();
        });
        _transport.Advance(Connection.LingerTimeout - TimeSpan.FromMilliseconds(1));
        Assert.Equal(1, serverSide.Reactor.ConnectionCount);
        _transport.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(0, serverSide.Reactor.ConnectionCount);
        Assert.Equal(0, serverSide.Reactor.BlockPool.RentedCount);
    }
}
