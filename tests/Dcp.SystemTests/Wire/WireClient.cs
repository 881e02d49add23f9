using System.Buffers;
using System.Net.Sockets;
using Dcp.SystemTests.Support;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.SystemTests.Wire;

/// <summary>
/// A client that sends exactly the given messages, and records every received message as a line of text.
/// </summary>
internal sealed class WireClient : IDisposable
{
    private const int MaxMessageLength = 64 * 1024 * 1024;

    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly MessageAssembler _assembler = new(MaxMessageLength);
    private readonly byte[] _buffer = new byte[64 * 1024];
    private readonly ArrayBufferWriter<byte> _authResponse = new();
    private BackendLogin? _login;
    private Action<IBufferWriter<byte>>? _customAuthResponse;
    private Splitter? _splitter;
    private int _consumedMessageCount;

    /// <summary>The received messages, in order.</summary>
    internal List<string> Received { get; } = [];

    /// <param name="splitter">Splits all that the client sends; null to send it whole.</param>
    internal static async Task<WireClient> ConnectAsync(int port, Splitter? splitter = null)
    {
        WireClient client = new() { _splitter = splitter };
        await client._socket.ConnectAsync("127.0.0.1", port, TestContext.Current.CancellationToken);
        return client;
    }

    /// <summary>Logs in as a user that is trusted.</summary>
    internal static async Task<WireClient> LogInAsync(int port, string database)
    {
        var client = await ConnectAsync(port);
        Assert.True(await client.TryLogInAsync(new WireScript(), database), string.Join('\n', client.Received));
        client.Received.Clear();
        client._consumedMessageCount = 0;
        return client;
    }

    /// <summary>
    /// Sends the script's startup packet and reads the response. Returns false if the connection has ended.
    /// </summary>
    internal async Task<bool> TryLogInAsync(WireScript script, string database)
    {
        _login = script.Password is null
            ? null
            : new BackendLogin(ServerCredentials.FromPassword(script.User, script.Password));
        _customAuthResponse = script.AuthResponse;
        return await SendMessagesAsync(output => script.WriteStartup(output, database))
            && await ReadUntilAsync(BackendCode.ReadyForQuery, 1);
    }

    /// <summary>
    /// Sends messages. False if the other side has closed the connection; its last messages are recorded.
    /// </summary>
    internal async Task<bool> SendMessagesAsync(params Action<IBufferWriter<byte>>[] messages)
    {
        ArrayBufferWriter<byte> output = new();
        foreach (var message in messages)
            message(output);
        // Reads while sending, because with megabytes in flight both sides would otherwise block.
        var sendTask = SendAsync(output.WrittenMemory);
        while (!sendTask.IsCompleted)
        {
            if (_socket.Available > 0 && !await ReceiveAsync(TestContext.Current.CancellationToken))
                return false;
            await Task.WhenAny(sendTask, Delay.PaceAsync(5));
        }

        return await sendTask >= 0 || await ReadUntilAsync(BackendCode.ReadyForQuery, int.MaxValue);
    }

    /// <summary>
    /// Reads until that many messages of a type have arrived. Returns false, and records it, if the connection ends.
    /// </summary>
    internal async Task<bool> ReadUntilAsync(BackendCode code, int count)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        timeout.CancelAfter(TimeSpan.FromSeconds(60));
        while (Received.Skip(_consumedMessageCount).Count(line => line[0] == (char)code) < count)
        {
            try
            {
                if (!await ReceiveAsync(timeout.Token))
                    return false;
            }
            catch (OperationCanceledException)
            {
                Assert.Fail($"Nothing comes any more after:\n{string.Join('\n', Received)}");
            }
        }

        Assert.InRange(Received.Skip(_consumedMessageCount).Count(line => line[0] == (char)code), 0, count);
        _consumedMessageCount = Received.Count;
        return true;
    }

    public void Dispose()
    {
        _socket.Dispose();
        _assembler.Dispose();
    }

    private async Task<int> SendAsync(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            await (_splitter?.SendAsync(_socket, bytes) ?? Splitter.SendAsync(_socket, bytes, []));
            return 0;
        }
        catch (SocketException)
        {
            return -1;
        }
    }

    /// <summary>Receives at least one byte. False at the end of the connection, however it ended.</summary>
    private async Task<bool> ReceiveAsync(CancellationToken cancellation)
    {
        var length = 0;
        try
        {
            length = await _socket.ReceiveAsync(_buffer, cancellation);
        }
        catch (SocketException)
        {
            // The peer closed with unread input, so the connection was reset. That also counts as its end.
        }

        if (length == 0)
            Received.Add("the end");
        else
            HandleInput(_buffer.AsSpan(0, length));
        if (_authResponse.WrittenCount > 0)
        {
            await SendAsync(_authResponse.WrittenMemory);
            _authResponse.Clear();
        }

        return length > 0;
    }

    private void RespondToAuth(ReadOnlySpan<byte> request)
    {
        if (_customAuthResponse is { } writeResponse)
            writeResponse(_authResponse);
        else
            _login?.Receive((byte)BackendCode.Authentication, request, _authResponse);
        if (_customAuthResponse is not null)
            _login = null;
        _customAuthResponse = null;
    }

    private void HandleInput(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var result = _assembler.Next(bytes, out var consumed, out var type, out var body);
            bytes = bytes[consumed..];
            if (result == AssembleResult.NeedMore)
                continue;
            Assert.Equal(AssembleResult.Message, result);
            // A pooler reports some parameters of its own in addition to the database's.
            if ((BackendCode)type == BackendCode.ParameterStatus && body.StartsWith("pgbouncer."u8))
                continue;
            Received.Add(ResponseText.Format((BackendCode)type, body));
            if ((BackendCode)type == BackendCode.Authentication)
                RespondToAuth(body);
        }
    }
}
