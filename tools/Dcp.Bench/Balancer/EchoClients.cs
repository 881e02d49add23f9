using System.Collections.Concurrent;
using System.Net.Sockets;

namespace Dcp.Bench.Balancer;

/// <summary>Clients that repeatedly connect, send a byte and wait for the echo.</summary>
/// <param name="pause">Delay between a client's connections.</param>
internal sealed class EchoClients(int port, int clientCount, TimeSpan pause, TimeProvider time)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(20);

    private readonly ConcurrentBag<long> _errorTimes = [];
    private long _successCount;
    private long _maxLatencyTicks;

    /// <summary>Number of successful connections.</summary>
    internal long SuccessCount => Interlocked.Read(ref _successCount);

    /// <summary>Timestamps of the failed attempts.</summary>
    internal IReadOnlyCollection<long> ErrorTimes => _errorTimes;

    internal TimeSpan MaxLatency => TimeSpan.FromTicks(Interlocked.Read(ref _maxLatencyTicks));

    /// <summary>Runs until <paramref name="stop"/> is canceled, then waits for open connections to finish.</summary>
    internal Task RunAsync(CancellationToken stop) =>
        Task.WhenAll(
            Enumerable.Range(0, clientCount).Select(_ => Task.Run(() => LoopAsync(stop), CancellationToken.None))
        );

    private async Task LoopAsync(CancellationToken stop)
    {
        var buffer = new byte[16];
        while (!stop.IsCancellationRequested)
        {
            var startedAt = time.GetTimestamp();
            if (await TryEchoAsync(buffer))
            {
                Interlocked.Increment(ref _successCount);
                var elapsed = time.GetElapsedTime(startedAt).Ticks;
                for (var currentMax = _maxLatencyTicks; elapsed > currentMax; currentMax = _maxLatencyTicks)
                    Interlocked.CompareExchange(ref _maxLatencyTicks, elapsed, currentMax);
            }
            else
            {
                _errorTimes.Add(time.GetTimestamp());
            }

            if (pause > TimeSpan.Zero)
                await Task.Delay(pause, CancellationToken.None);
        }
    }

    private async Task<bool> TryEchoAsync(byte[] buffer)
    {
        using Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        using CancellationTokenSource timeout = new(s_timeout);
        try
        {
            await socket.ConnectAsync("127.0.0.1", port, timeout.Token);
            await socket.SendAsync(buffer.AsMemory(0, 1), SocketFlags.None, timeout.Token);
            return await socket.ReceiveAsync(buffer, SocketFlags.None, timeout.Token) == 1;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            return false;
        }
    }
}
