using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Dcp.Bench;

/// <summary>
/// A TCP relay that simulates network latency. Delays do not accumulate when data arrives while earlier data is queued.
/// Each direction has a thread, because .NET's timers are too coarse for millisecond delays.
/// </summary>
internal sealed partial class DelayRelay : IDisposable
{
    private const int ChunkBytes = 64 * 1024;

    /// <summary>Maximum chunks in flight per direction before the sender has to wait.</summary>
    private const int MaxChunks = 256;

    private readonly Socket _listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly int _targetPort;
    private readonly TimeSpan _oneWayDelay;

    /// <param name="roundTrip">Split evenly between the two directions.</param>
    internal DelayRelay(int targetPort, TimeSpan roundTrip)
    {
        (_targetPort, _oneWayDelay) = (targetPort, roundTrip / 2);
        _listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _listener.Listen(1024);
        Port = ((IPEndPoint)_listener.LocalEndPoint!).Port;
        _ = RunOnThreadAsync(AcceptLoop);
    }

    internal int Port { get; }

    /// <summary>Stops accepting connections. Open ones last until both sides close them.</summary>
    public void Dispose() => _listener.Dispose();

    private static Task RunOnThreadAsync(Action action) =>
        Task.Factory.StartNew(action, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void AcceptLoop()
    {
        try
        {
            while (true)
                _ = RelayAsync(_listener.Accept());
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The relay was disposed.
        }
    }

    private async Task RelayAsync(Socket accepted)
    {
        using var client = accepted;
        using Socket target = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            client.NoDelay = target.NoDelay = true;
            target.Connect(IPAddress.Loopback, _targetPort);
            await Task.WhenAll(
                RunOnThreadAsync(() => Forward(client, target)),
                RunOnThreadAsync(() => Forward(target, client))
            );
        }
        catch (SocketException)
        {
            // One side has disconnected, so close both.
        }
    }

    private void Forward(Socket from, Socket to)
    {
        Queue<(long ArrivedAt, byte[] Bytes)> inFlight = new();
        var buffer = new byte[ChunkBytes];
        var isOpen = true;
        while (isOpen || inFlight.Count > 0)
        {
            TimeSpan? wait = inFlight.TryPeek(out var next)
                ? _oneWayDelay - Stopwatch.GetElapsedTime(next.ArrivedAt)
                : null;
            if (wait <= TimeSpan.Zero)
            {
                to.Send(inFlight.Dequeue().Bytes);
            }
            else if (WaitToRead(isOpen && inFlight.Count < MaxChunks ? from : null, wait))
            {
                // A reset reads as 0 bytes, and is passed on as a close.
                var length = from.Receive(buffer, SocketFlags.None, out _);
                isOpen = length > 0;
                inFlight.Enqueue((Stopwatch.GetTimestamp(), buffer[..length]));
            }
        }

        to.Shutdown(SocketShutdown.Send);
    }

    /// <summary>Like <see cref="Socket.Poll(TimeSpan, SelectMode)"/>, with a sub-millisecond timeout.</summary>
    /// <param name="socket">Null to just sleep.</param>
    /// <param name="timeout">Null for no timeout.</param>
    private static unsafe bool WaitToRead(Socket? socket, TimeSpan? timeout)
    {
        const short PollIn = 1;
        PollRequest request = new((int)(socket?.Handle ?? -1), PollIn, 0);
        var (seconds, ticks) = Math.DivRem(timeout?.Ticks ?? 0, TimeSpan.TicksPerSecond);
        var timespec = stackalloc long[] { seconds, ticks * TimeSpan.NanosecondsPerTick };
        return Poll(&request, 1, timeout is null ? null : timespec, null) > 0;
    }

    [LibraryImport("libc", EntryPoint = "ppoll")]
    private static unsafe partial int Poll(PollRequest* requests, nuint count, long* timeout, void* signals);

    /// <summary>Linux's <c>struct pollfd</c>.</summary>
    private readonly record struct PollRequest(int Descriptor, short Events, short ReturnedEvents);
}
