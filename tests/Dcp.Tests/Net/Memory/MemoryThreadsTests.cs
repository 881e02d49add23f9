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
        var connectResult = await reactor.ConnectAsync(ServerEndPoint, SocketSettings.Default, TimeSpan.FromMinutes(1));
        var connection = connectResult.Connection!;
        Signal signal = new(reactor);
        connection.Owner = signal;
        var sentBytes = 0;
        var receivedBytes = 0;
        while (receivedBytes < TotalBytes && connection.IsAlive)
        {
            for (; sentBytes < TotalBytes && !connection.IsCongested; sentBytes += Piece.Length)
                connection.Write(Piece);
            connection.Flush();
            foreach (var b in connection.Input)
            {
                if (b == receivedBytes % 250)
                    receivedBytes++;
            }

            connection.Consume(connection.Input.Length);
            if (receivedBytes < TotalBytes)
                await signal.WaitAsync();
        }

        connection.Close();
        return receivedBytes;
    }

    [Fact]
    public async Task Reactors_on_threads_carry_data_between_each_other()
    {
        MemoryTransport transport = new(
            new MemorySettings
            {
                ReactorCount = 3,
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
