using System.Net.Sockets;
using Dcp.Net;
using static Dcp.Tests.Net.Conformance.ConnectionScripts;

namespace Dcp.Tests.Net.Conformance;

public abstract partial class TransportTests
{
    /// <summary>
    /// Maximum number of bytes between two ends that do not read: the kernel's buffers, ours, and the data of one turn.
    /// </summary>
    private const int MaxInFlightBytes = 24_000_000;

    private static readonly ListenSettings SmallBuffers = new()
    {
        SocketSettings = new SocketSettings { BufferSize = 64 * 1024 },
    };

    /// <summary>
    /// Maximum number of unsent bytes in a congested connection and in those below it, with writes of 10,000 bytes.
    /// </summary>
    protected virtual int MaxUnsentBytes => Connection.HighWaterMark + 10_000;

    /// <summary>Maximum number of unread bytes in a connection: the limit, and the data of one turn.</summary>
    protected virtual int MaxInput => MaxInFlightBytes / 2;

    [Fact]
    public async Task A_slow_reader_stops_its_writer()
    {
        var (near, far) = await ConnectPairAsync(SmallBuffers);
        var sent = RandomBytes(2 * MaxInFlightBytes, 1);
        var sentBytes = 0;
        var sendTask = RunOn(near.Reactor, async () =>
        {
            var activity = AttachSignal(near);
            while (sentBytes < sent.Length)
            {
                while (near.IsCongested)
                    await activity.WaitAsync();
                var chunkLength = Math.Min(10_000, sent.Length - sentBytes);
                near.Write(sent.AsSpan(sentBytes, chunkLength));
                near.Flush();
                sentBytes += chunkLength;
            }

            near.Close();
        });

        await WaitUntilStalledAsync(near, () => sentBytes, far);
        Assert.False(sendTask.IsCompleted);
        var (isCongested, unsentBytes) = await RunOn(near.Reactor, () => (near.IsCongested, near.UnsentBytes));
        Assert.True(isCongested);
        Assert.InRange(unsentBytes, Connection.LowWaterMark, MaxUnsentBytes);
        Assert.InRange(await RunOn(far.Reactor, () => far.Input.Length), Connection.MaxUnreadBytes, MaxInput);
        foreach (var reactor in Transport.Reactors)
            Assert.InRange(await RunOn(reactor, () => reactor.BlockPool.RentedCount), 0, 10);

        var received = await RunOn(far.Reactor, async () =>
        {
            var bytes = await ReceiveAsync(far, AttachSignal(far), sent.Length + 1);
            far.Close();
            return bytes;
        });
        await sendTask;
        Assert.True(sent.AsSpan().SequenceEqual(received));
    }

    [Fact]
    public async Task A_relay_stops_reading_when_it_cannot_write()
    {
        var (source, relayIn) = await ConnectPairAsync(SmallBuffers);
        var (relayOut, sink) = await ConnectPairOnAsync(relayIn.Reactor, SmallBuffers);
        var relayTask = RunOn(relayIn.Reactor, () => RelayAsync(relayIn, relayOut));
        var sentBytes = 0;
        var sendTask = RunOn(source.Reactor, async () =>
        {
            var activity = AttachSignal(source);
            while (sentBytes < 3 * MaxInFlightBytes)
            {
                while (source.IsCongested)
                    await activity.WaitAsync();
                source.Write(new byte[10_000]);
                source.Flush();
                sentBytes += 10_000;
            }

            source.Close();
        });

        await WaitUntilStalledAsync(relayOut, () => sentBytes, relayIn);
        Assert.False(sendTask.IsCompleted);
        Assert.True(await RunOn(relayOut.Reactor, () => relayOut.IsCongested));
        Assert.InRange(await RunOn(relayIn.Reactor, () => relayIn.Input.Length), Connection.MaxUnreadBytes, MaxInput);

        await RunOn(sink.Reactor, async () =>
        {
            await DrainAsync(sink, AttachSignal(sink));
            sink.Close();
        });
        await sendTask;
        Assert.Equal(sentBytes, await relayTask);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Receiving_stops_and_continues_without_loss(int seed)
    {
        var (near, far) = await ConnectPairAsync();
        var sent = RandomBytes(6_000_000, seed);
        var sendTask = RunOn(near.Reactor, async () =>
        {
            await SendAsync(near, AttachSignal(near), sent, new Random(seed));
            near.Close();
        });
        var received = await RunOn(far.Reactor, async () =>
        {
            Random random = new(seed);
            var activity = AttachSignal(far);
            List<byte> bytes = [];
            while (far.IsAlive || far.Input.Length > 0)
            {
                if (far.Input.Length == 0)
                {
                    await activity.WaitAsync();
                    continue;
                }

                // Pieces around the limit, with pauses: receiving is stopped and started at every moment.
                var chunkLength = Math.Min(far.Input.Length, random.Next(3 * Connection.MaxUnreadBytes / 2));
                bytes.AddRange(far.Input[..chunkLength]);
                far.Consume(chunkLength);
                if (random.Next(3) == 0)
                    await PauseAsync(far.Reactor, TimeSpan.FromMilliseconds(random.Next(3)));
            }

            far.Close();
            return bytes.ToArray();
        });
        await sendTask;
        Assert.True(sent.AsSpan().SequenceEqual(received));
    }

    [Fact]
    public async Task An_idle_connection_holds_no_buffer()
    {
        var (near, far) = await ConnectPairAsync();
        await RunOn(far.Reactor, () => Echo(far));
        await RunOn(near.Reactor, async () =>
        {
            near.Write(new byte[50_000]);
            near.Flush();
            await ReceiveAsync(near, AttachSignal(near), 50_000);
        });
        foreach (var reactor in Transport.Reactors)
        {
            await RunOn(reactor, async () =>
            {
                // The last send's completion may come a moment after the response.
                for (var i = 0; i < 6000 && reactor.BlockPool.RentedCount > 0; i++)
                    await PauseAsync(reactor, TimeSpan.FromMilliseconds(5));
            });
        }

        Assert.Equal(0, await CountRentedBlocksAsync());
        await RunOn(near.Reactor, near.Close);
    }

    private async Task<int> CountRentedBlocksAsync()
    {
        var rented = 0;
        foreach (var reactor in Transport.Reactors)
            rented += await RunOn(reactor, () => reactor.BlockPool.RentedCount);
        return rented;
    }

    private static async Task<long> RelayAsync(Connection input, Connection output)
    {
        long count = 0;
        var activity = AttachSignal(input);
        output.Owner = activity;
        while (true)
        {
            if (input.Input.Length > 0 && !output.IsCongested)
            {
                count += input.Input.Length;
                output.Write(input.Input);
                input.Consume(input.Input.Length);
                output.Flush();
            }

            if (!input.IsAlive && input.Input.Length == 0)
                break;
            if (output.Error != SocketError.Success)
                break;
            await activity.WaitAsync();
        }

        input.Close();
        output.Close();
        return count;
    }

    /// <summary>A connection that lives on the given reactor, and its other end.</summary>
    private async Task<(Connection Near, Connection Far)> ConnectPairOnAsync(Reactor reactor, ListenSettings? settings)
    {
        var (listener, acceptQueue) = ListenWithQueue(settings);
        var near = await RunOn(reactor, () => ConnectAsync(reactor, listener.LocalEndPoint, settings?.SocketSettings));
        return (near, await acceptQueue.TakeAsync());
    }

    /// <summary>
    /// Waits until both ends are full and the writer's progress has not changed for a while. Progress alone is not
    /// enough, because it also stops while the receiving thread is not scheduled.
    /// </summary>
    private static async Task WaitUntilStalledAsync(Connection output, Func<int> getSentBytes, Connection input)
    {
        var sentNow = -1;
        for (var attempt = 0; attempt < 300; attempt++)
        {
            var sentBefore = sentNow;
            sentNow = getSentBytes();
            var isFull =
                await RunOn(output.Reactor, () => output.IsCongested)
                && await RunOn(input.Reactor, () => input.Input.Length >= Connection.MaxUnreadBytes);
            if (isFull && sentNow == sentBefore)
                return;
            await RunOn(output.Reactor, () => PauseAsync(output.Reactor, TimeSpan.FromMilliseconds(200)));
        }

        Assert.Fail("the writer is never stopped, or the reader never full");
    }
}
