using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Dcp.Net;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Commits;

/// <summary>
/// The path between dcp and a <see cref="LedgerBackend"/>, which may include a proxy. It can lose either direction, and
/// end dcp's connection while the backend keeps working.
/// </summary>
internal sealed class ServerLink(
    Connection connection,
    Signal signal,
    int processId,
    FaultInjector faults,
    Timeline timeline
)
{
    private readonly List<byte> _requests = [];
    private bool _losesRequests;
    private bool _losesReplies;
    private bool _isLoggedIn;
    private bool _hasPartialReply;

    internal int ProcessId => processId;

    /// <summary>Wakes the backend.</summary>
    internal Signal Signal => signal;

    /// <summary>The replies that the backend has not flushed.</summary>
    internal ArrayBufferWriter<byte> Output { get; } = new();

    /// <summary>The reactor's time at which dcp was shown the end of the connection.</summary>
    internal long? EndedAt { get; private set; }

    internal bool IsOpen => EndedAt is null;

    internal void Record(string text) => timeline.Add($"server {processId}", text);

    /// <summary>Returns the next message, or null once the connection has ended and no message is left.</summary>
    internal async Task<(FrontendCode Code, byte[] Body)?> ReadAsync()
    {
        while (true)
        {
            Receive();
            if (TryTakeMessage() is { } message)
                return message;
            if (!IsOpen || !connection.IsAlive)
                return null;
            await signal.WaitAsync();
        }
    }

    internal void Flush()
    {
        if (IsOpen && !_losesReplies)
        {
            var length = _isLoggedIn
                ? faults.Transmit(this, Direction.Replies, Output.WrittenCount)
                : Output.WrittenCount;
            _hasPartialReply = length > 0 && length < Output.WrittenCount;
            connection.Write(Output.WrittenSpan[..length]);
            connection.Flush();
        }

        _isLoggedIn = true;
        Output.ResetWrittenCount();
    }

    internal void Break(Direction direction)
    {
        _losesRequests |= direction == Direction.Requests;
        _losesReplies |= direction == Direction.Replies;
    }

    /// <summary>Closes dcp's connection cleanly. A proxy sends its error only between messages.</summary>
    internal void Close(ErrorFields? proxyError = null)
    {
        if (!TryEnd())
            return;
        if (proxyError is not null && !_hasPartialReply)
            BackendMessages.WriteErrorResponse(connection, proxyError);

        // Inside the receive callback, the input still counts as unread, and closing would reset the connection.
        connection.Reactor.Post(connection.Close);
    }

    internal void Reset()
    {
        if (TryEnd())
            connection.Abort();
    }

    private bool TryEnd()
    {
        if (!IsOpen)
            return false;
        EndedAt = connection.Reactor.Now;
        signal.Set();
        return true;
    }

    private void Receive()
    {
        var input = connection.Input;
        if (input.IsEmpty || !IsOpen)
            return;
        if (!_losesRequests)
            _requests.AddRange(input[..faults.Transmit(this, Direction.Requests, input.Length)]);
        connection.Consume(input.Length);
    }

    private (FrontendCode Code, byte[] Body)? TryTakeMessage()
    {
        var bytes = CollectionsMarshal.AsSpan(_requests);
        if (bytes.Length < MessageScanner.HeaderSize)
            return null;
        var length = 1 + BinaryPrimitives.ReadInt32BigEndian(bytes[1..]);
        if (bytes.Length < length)
            return null;
        var message = ((FrontendCode)bytes[0], bytes[MessageScanner.HeaderSize..length].ToArray());
        _requests.RemoveRange(0, length);
        return message;
    }
}
