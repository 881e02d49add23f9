using Dcp.SystemTests.Support;
using static Dcp.Tests.Net.Conformance.ConnectionScripts;

namespace Dcp.Tests.Net.Conformance;

public abstract partial class TransportTests
{
    [Fact]
    public async Task A_moved_connection_continues_at_its_new_reactor()
    {
        var listener = Listen(Echo);
        var done = await RunOn(FirstReactor, async () =>
        {
            var connection = await ConnectAsync(FirstReactor, listener.LocalEndPoint);
            for (var round = 0; round < 100; round++)
            {
                var sent = RandomBytes(1 + (round * 50), round);
                connection.Write(sent);
                connection.Flush();
                var received = await ReceiveAsync(connection, AttachSignal(connection), sent.Length);
                Assert.Equal(sent, received);
                var target = round % 2 == 0 ? LastReactor : FirstReactor;
                await Duplex.MoveAsync(connection, target);
                Assert.Same(target, connection.Reactor);
                Assert.True(target.IsCurrent);
            }

            connection.Close();
            return true;
        });
        Assert.True(done);
    }

    /// <summary>Maximum bytes per read, so that some moves happen with much unread input.</summary>
    private const int MaxReadBytes = 64 * 1024;

    [Fact]
    public async Task Nothing_is_lost_or_reordered_while_a_connection_moves()
    {
        var (near, far) = await ConnectPairAsync();
        var sent = RandomBytes(20_000_000, 1);
        var sendTask = RunOn(far.Reactor, async () =>
        {
            await SendAsync(far, AttachSignal(far), sent, new Random(1));
            far.Close();
        });
        var moveCount = 0;
        var received = await RunOn(FirstReactor, async () =>
        {
            Random random = new(2);
            List<byte> bytes = [];
            var activity = AttachSignal(near);
            while (near.IsAlive || near.Input.Length > 0)
            {
                var readLength = random.Next(Math.Min(near.Input.Length, MaxReadBytes) + 1);
                bytes.AddRange(near.Input[..readLength]);
                near.Consume(readLength);
                if (moveCount < 200 && random.Next(4) == 0)
                {
                    await Duplex.MoveAsync(near, moveCount % 2 == 0 ? LastReactor : FirstReactor);
                    activity = AttachSignal(near);
                    moveCount++;
                }
                else if (near.Input.Length == 0 && near.IsAlive)
                {
                    await activity.WaitAsync();
                }
            }

            near.Close();
            return bytes.ToArray();
        });
        await sendTask;
        Assert.InRange(moveCount, 20, 200);
        Assert.True(sent.AsSpan().SequenceEqual(received));
    }

    [Fact]
    public async Task EOF_during_a_move_is_seen_on_the_new_reactor()
    {
        var (listener, acceptQueue) = ListenWithQueue();
        for (var round = 0; round < Effort.Choose(10, 100); round++)
        {
            var near = await RunOn(FirstReactor, () => ConnectAsync(FirstReactor, listener.LocalEndPoint));
            var far = await acceptQueue.TakeAsync();
            var closeTask = RunOn(far.Reactor, () =>
            {
                far.Write("end"u8);
                far.Close();
            });
            await RunOn(FirstReactor, async () =>
            {
                await Duplex.MoveAsync(near, LastReactor);
                Assert.Equal("end"u8.ToArray(), await ReceiveAsync(near, AttachSignal(near), 4));
                Assert.True(near.InputEnded);
                near.Close();
            });
            await closeTask;
        }
    }
}
