using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Dcp.Wire;

namespace Dcp.SystemTests.Support;

/// <summary>A client that keeps its cancel key, to send it wherever the test likes.</summary>
internal sealed class CancelKeyClient : IDisposable
{
    private readonly Socket _socket;
    private readonly MessageAssembler _assembler = new(1024 * 1024);
    private readonly byte[] _buffer = new byte[4096];
    private byte[] _cancelKey = [];

    private CancelKeyClient(EndPoint endPoint)
    {
        var isUnix = endPoint.AddressFamily == AddressFamily.Unix;
        _socket = new Socket(
            endPoint.AddressFamily,
            SocketType.Stream,
            isUnix ? ProtocolType.Unspecified : ProtocolType.Tcp
        );
    }

    /// <summary>The SQLSTATE of the last error; empty if there was none.</summary>
    internal string SqlState { get; private set; } = "";

    /// <summary>Logs in as a user that is trusted.</summary>
    internal static async Task<CancelKeyClient> LogInAsync(
        EndPoint endPoint,
        string database,
        int protocol = StartupCode.Protocol30
    )
    {
        var client = await ConnectAsync(endPoint);
        await client.LogInAsync(database, protocol);
        return client;
    }

    /// <summary>Connects without sending anything.</summary>
    internal static async Task<CancelKeyClient> ConnectAsync(EndPoint endPoint)
    {
        CancelKeyClient client = new(endPoint);
        await client._socket.ConnectAsync(endPoint, TestContext.Current.CancellationToken);
        return client;
    }

    internal async Task LogInAsync(string database, int protocol = StartupCode.Protocol30)
    {
        await SendMessagesAsync(output =>
            FrontendMessages.WriteStartupMessage(
                output,
                protocol,
                [new("user", Users.Trust), new("database", database)]
            )
        );
        await ReadUntilReadyAsync();
    }

    /// <summary>The length of the process id and the secret together.</summary>
    internal int CancelKeyLength => _cancelKey.Length;

    internal async Task SendMessagesAsync(Action<IBufferWriter<byte>> write)
    {
        ArrayBufferWriter<byte> output = new();
        write(output);
        await _socket.SendAsync(output.WrittenMemory, TestContext.Current.CancellationToken);
    }

    /// <summary>Reads on until ReadyForQuery.</summary>
    internal async Task ReadUntilReadyAsync()
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        timeout.CancelAfter(TimeSpan.FromSeconds(60));
        while (true)
        {
            var length = await _socket.ReceiveAsync(_buffer, timeout.Token);
            Assert.NotEqual(0, length);
            if (HandleInput(_buffer.AsSpan(0, length)))
                return;
        }
    }

    /// <summary>
    /// Sends this client's cancel request to an endpoint, and waits until that connection is closed.
    /// </summary>
    internal async Task CancelAsync(EndPoint endPoint)
    {
        using var cancelConnection = await ConnectAsync(endPoint);
        await CancelViaAsync(cancelConnection);
    }

    /// <summary>As <see cref="CancelAsync"/>, on an open connection that has sent nothing yet.</summary>
    internal async Task CancelViaAsync(CancelKeyClient cancelConnection)
    {
        await cancelConnection.SendMessagesAsync(output =>
            FrontendMessages.WriteCancelRequest(
                output,
                BinaryPrimitives.ReadInt32BigEndian(_cancelKey),
                _cancelKey.AsSpan(4)
            )
        );
        Assert.Equal(0, await cancelConnection._socket.ReceiveAsync(_buffer, TestContext.Current.CancellationToken));
    }

    public void Dispose()
    {
        _socket.Dispose();
        _assembler.Dispose();
    }

    private bool HandleInput(ReadOnlySpan<byte> bytes)
    {
        var isReady = false;
        while (!bytes.IsEmpty)
        {
            var result = _assembler.Next(bytes, out var consumed, out var type, out var body);
            bytes = bytes[consumed..];
            if (result != AssembleResult.Message)
                continue;
            isReady |= (BackendCode)type == BackendCode.ReadyForQuery;
            if ((BackendCode)type == BackendCode.BackendKeyData)
                _cancelKey = body.ToArray();
            if ((BackendCode)type == BackendCode.ErrorResponse && ErrorFields.TryParse(body, out var error))
                SqlState = error!.SqlState;
        }

        return isReady;
    }
}
