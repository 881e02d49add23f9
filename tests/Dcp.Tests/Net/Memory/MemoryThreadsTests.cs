using System.Net;
using Dcp.Net;
using Dcp.Simulation;

namespace Dcp.Tests.Net.Memory;

public sealed class MemoryThreadsTests
{
    private const int TotalBytes = 300_000;

    private static readonly byte[] Piece = [.. Enumerable.Range(0, 250).Select(n => (byte)n)];

    private static readonly IPEndPoint ServerEndPoint = new(IPAddress.Loopback, 5432);

    /// <summary>Sends numbered bytes as fast as they are taken, and counts those that come back in order.</summary>
    private static async Task<int> RunClientAsync(Reactor reactor)
    {
        var opened = await reactor.ConnectAsync(ServerEndPoint, SocketSettings.Default, TimeSpan.FromMinutes(1));
        var connection = opened.Connection!;
        Signal signal = new(reactor);
        connection.Owner = signal;
        var sent = 0;
        var received = 0;
        while (received < TotalBytes && connection.IsAlive)
        {
            for (; sent < TotalBytes && !connection.IsCongested; sent += Piece.Length)
                connection.Write(Piece);
            connection.Flush();
            foreach (var b in connection.Input)
            {
                if (b == received % 250)
                    received++;
            }

            connection.Consume(connection.Input.Length);
            if (received < TotalBytes)
                await signal.WaitAsync();
        }

        connection.Close();
        return received;
    }

    [Fact]
    public async Task Reactors_on_threads_carry_data_between_each_other()
    {
        MemoryTransport transport = new(
            new MemorySettings
            {
                Reactors = 3,
                Clock = TimeProvider.System,
                PipeCapacity = 5000,
            }
        );
        transport.StartThreads();
        transport.Listen(ServerEndPoint, ListenSettings.Default, Sessions.Echo);
        var clientTasks = new Task<Task<int>>[12];
        for (var i = 0; i < clientTasks.Length; i++)
        {
            TaskCompletionSource<Task<int>> started = new();
            var reactor = transport.Reactors[i % 3];
            reactor.Post(() => started.SetResult(RunClientAsync(reactor)));
            clientTasks[i] = started.Task;
        }

        foreach (var clientTask in clientTasks)
            Assert.Equal(TotalBytes, await await clientTask);
        await transport.DisposeAsync();
        Sessions.AssertNothingLeft(transport);
    }

    [Fact]
    public void Threads_cannot_be_used_with_a_manual_clock() =>
        Assert.Throws<InvalidOperationException>(() => new MemoryTransport().StartThreads());
}
