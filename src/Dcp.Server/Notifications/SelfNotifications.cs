using Dcp.Net;

namespace Dcp.Server.Notifications;

/// <summary>
/// The notifications that a client has just sent to itself, as its server has shown them. The client gets the hub's
/// copies, and the end of its response waits for them. For the client's reactor.
/// </summary>
/// <param name="signal">Set when the wait times out.</param>
internal sealed class SelfNotifications(Signal signal)
{
    private const int MaxBytes = 256 * 1024;

    /// <summary>The client holds its server while it waits.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(1);

    private readonly Queue<byte[]> _bodies = [];
    private int _bytes;
    private ReactorTimer? _timer;

    internal bool ArePending => _bodies.Count > 0;

    internal void Expect(ReadOnlySpan<byte> body)
    {
        if (_bytes > MaxBytes)
            return;
        _bytes += body.Length;
        _bodies.Enqueue(body.ToArray());
        _timer ??= signal.Reactor.Schedule(s_timeout, () =>
        {
            Clear();
            signal.Set();
        });
    }

    /// <summary>Removes the next notification, if it has this body.</summary>
    internal bool TryRemove(ReadOnlySpan<byte> body)
    {
        if (!_bodies.TryPeek(out var next) || !body.SequenceEqual(next))
            return false;
        _bodies.Dequeue();
        if (!ArePending)
            Clear();
        return true;
    }

    internal void Clear()
    {
        _timer?.Cancel();
        (_timer, _bytes) = (null, 0);
        _bodies.Clear();
        _bodies.TrimExcess();
    }
}
