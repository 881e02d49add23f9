using Dcp.Net;

namespace Dcp.Tests.Net.Conformance;

public abstract partial class TransportTests
{
    [Fact]
    public async Task Timers_run_in_the_order_of_their_due_times()
    {
        List<int> order = [];
        await RunOn(FirstReactor, async () =>
        {
            Signal allFired = new(FirstReactor);
            var startedAt = FirstReactor.Clock.GetTimestamp();
            var timers = ScheduleAll(allFired);

            // A timer is due some time after the call that makes it. Were the thread held up between two calls, they
            // would be due in another order.
            for (var attempt = 0; FirstReactor.Clock.GetElapsedTime(startedAt).TotalMilliseconds >= 10; attempt++)
            {
                Assert.InRange(attempt, 0, 1000);
                foreach (var timer in timers)
                    timer.Cancel();
                startedAt = FirstReactor.Clock.GetTimestamp();
                timers = ScheduleAll(allFired);
            }

            await allFired.WaitAsync();
        });
        Assert.Equal([0, 1, 2, 3], order);

        ReactorTimer[] ScheduleAll(Signal allFired)
        {
            FirstReactor.Schedule(TimeSpan.FromMilliseconds(10), () => order.Add(-1)).Cancel();
            return
            [
                FirstReactor.Schedule(TimeSpan.FromMilliseconds(60), () => order.Add(3)),
                FirstReactor.Schedule(TimeSpan.FromMilliseconds(20), () => order.Add(1)),
                FirstReactor.Schedule(TimeSpan.FromMilliseconds(30), () => order.Add(2)),
                FirstReactor.Schedule(TimeSpan.Zero, () => order.Add(0)),
                FirstReactor.Schedule(TimeSpan.FromMilliseconds(80), allFired.Set),
            ];
        }
    }

    [Fact]
    public async Task Posted_work_runs_in_the_order_in_which_each_thread_posted_it()
    {
        const int ThreadCount = 8;
        const int PostsPerThread = 10_000;
        var lastByThread = new int[ThreadCount];
        var reorderedCount = 0;
        var threads = Enumerable
            .Range(0, ThreadCount)
            .Select(index =>
                Task.Run(() =>
                {
                    for (var i = 1; i <= PostsPerThread; i++)
                    {
                        var number = i;
                        LastReactor.Post(() =>
                        {
                            if (number != lastByThread[index] + 1)
                                reorderedCount++;
                            lastByThread[index] = number;
                        });
                    }
                })
            );
        await Task.WhenAll(threads);
        await RunOn(LastReactor, () => Assert.All(lastByThread, number => Assert.Equal(PostsPerThread, number)));
        Assert.Equal(0, reorderedCount);
    }

    [Fact]
    public async Task Work_that_is_offloaded_comes_back_to_its_reactor()
    {
        await RunOn(LastReactor, async () =>
        {
            Assert.Same(LastReactor, Reactor.Current);
            var ranOffReactor = await LastReactor.OffloadAsync(() => Reactor.Current is null);
            Assert.True(ranOffReactor);
            Assert.Same(LastReactor, Reactor.Current);
        });
    }

    /// <summary>Bytes that an echo may allocate, both ends together.</summary>
    protected virtual int AllocatedBytesPerEcho => 0;

    /// <summary>
    /// Every round has an echo's own allocations. Some rounds have more, because a garbage collection, which other
    /// tests cause, removes arrays of <see cref="System.Buffers.ArrayPool{T}"/> that are then created again. So the
    /// lowest value is used.
    /// </summary>
    [Fact]
    public async Task An_echo_allocates_nothing_and_needs_one_system_call_a_turn()
    {
        OptimizedBuild.Require();
        const int Rounds = 10;
        const int Echoes = 2000;
        var (near, far) = await ConnectPairOnOneReactorAsync();
        var reactor = near.Reactor;
        var (allocated, turns, syscalls) = await RunOn(reactor, async () =>
        {
            Signal done = new(reactor);
            far.Owner = new EchoOwner();
            PingOwner pinger = new(done);
            near.Owner = pinger;
            await pinger.PingAsync(near, Echoes);
            var (minAllocated, turns, syscalls) = (long.MaxValue, reactor.TurnCount, reactor.SyscallCount);
            for (var round = 0; round < Rounds; round++)
            {
                var allocatedBefore = GC.GetAllocatedBytesForCurrentThread();
                await pinger.PingAsync(near, Echoes);
                minAllocated = Math.Min(minAllocated, pinger.AllocatedAtEnd - allocatedBefore);
            }

            return (minAllocated, reactor.TurnCount - turns, reactor.SyscallCount - syscalls);
        });

        // The async method that measures costs its own state machine, once.
        Assert.InRange(allocated, 0, 500 + (Echoes * AllocatedBytesPerEcho));
        Assert.InRange(syscalls, 0, turns + 2);
        await RunOn(reactor, () =>
        {
            near.Close();
            far.Close();
        });
    }

    private async Task<(Connection Near, Connection Far)> ConnectPairOnOneReactorAsync()
    {
        var (listener, acceptQueue) = ListenWithQueue();
        while (true)
        {
            var near = await RunOn(FirstReactor, () => ConnectAsync(FirstReactor, listener.LocalEndPoint));
            var far = await acceptQueue.TakeAsync();
            if (far.Reactor == near.Reactor)
                return (near, far);
            await RunOn(near.Reactor, near.Close);
            await RunOn(far.Reactor, far.Close);
        }
    }

    private sealed class EchoOwner : IConnectionOwner
    {
        public void OnActivity(Connection connection)
        {
            connection.Write(connection.Input);
            connection.Consume(connection.Input.Length);
            connection.Flush();
        }
    }

    private sealed class PingOwner(Signal done) : IConnectionOwner
    {
        private static readonly byte[] Message = new byte[100];
        private int _remaining;

        internal long AllocatedAtEnd { get; private set; }

        internal ValueTask PingAsync(Connection connection, int rounds)
        {
            _remaining = rounds;
            Send(connection);
            return done.WaitAsync();
        }

        public void OnActivity(Connection connection)
        {
            if (connection.Input.Length < Message.Length)
                return;
            connection.Consume(Message.Length);
            if (--_remaining > 0)
            {
                Send(connection);
                return;
            }

            AllocatedAtEnd = GC.GetAllocatedBytesForCurrentThread();
            done.Set();
        }

        private static void Send(Connection connection)
        {
            connection.Write(Message);
            connection.Flush();
        }
    }
}
