using System.Buffers.Binary;
using System.Security.Cryptography;
using Dcp.Net;
using Dcp.Server.Config;

namespace Dcp.Server.Session;

/// <summary>
/// One cancel request between two peers, on a connection of its own. The called side sends a greeting with a salt. The
/// caller sends its own salt and the sealed request. The sealed response says whether the client was there. All
/// messages have a fixed length. On the connection's reactor.
/// </summary>
internal sealed class PeerCall : IDisposable
{
    /// <summary>The longest secret that dcp gives to a client.</summary>
    internal const int MaxSecretLength = 32;

    /// <summary>The process id, the length of the secret, and the secret with padding.</summary>
    private const int RequestLength = sizeof(int) + 1 + MaxSecretLength;

    private readonly Connection _connection;
    private readonly Signal _signal;
    private readonly Deadline _deadline;

    /// <summary>Takes the connection, and closes it when it is disposed.</summary>
    /// <param name="timeout">The time within which the other side's messages must arrive.</param>
    internal PeerCall(Connection connection, TimeSpan timeout)
    {
        _connection = connection;
        connection.Owner = _signal = new Signal(connection.Reactor);
        _deadline = new Deadline(_signal, timeout);
    }

    /// <summary>The protocol and its version.</summary>
    private static ReadOnlySpan<byte> Magic => "dcp-peer-1"u8;

    /// <summary>Sends a request. True if the peer has the client.</summary>
    internal async Task<bool> SendRequestAsync(SigningKey key, int processId, byte[] secret)
    {
        if (await ReadAsync(Magic.Length + PeerCipher.SaltLength) is not { } greeting || !greeting.StartsWith(Magic))
            return false;
        var salt = RandomNumberGenerator.GetBytes(PeerCipher.SaltLength);
        PeerCipher cipher = new(key, greeting, salt);
        var request = new byte[RequestLength];
        BinaryPrimitives.WriteInt32BigEndian(request, processId);
        request[sizeof(int)] = (byte)secret.Length;
        secret.CopyTo(request, sizeof(int) + 1);
        Send([.. salt, .. cipher.Seal(PeerCipher.MessageKind.Request, request)]);
        return await ReadAsync(1 + PeerCipher.TagLength) is { } response
            && cipher.Open(PeerCipher.MessageKind.Response, response) is [1];
    }

    /// <summary>Receives a request and answers it. False if the request was not sealed with the key.</summary>
    /// <param name="cancelLocal">Cancels by process id and secret, and returns whether the client is here.</param>
    internal async Task<bool> HandleRequestAsync(SigningKey key, Func<int, byte[], Task<bool>> cancelLocal)
    {
        byte[] greeting = [.. Magic, .. RandomNumberGenerator.GetBytes(PeerCipher.SaltLength)];
        Send(greeting);
        if (await ReadAsync(PeerCipher.SaltLength + RequestLength + PeerCipher.TagLength) is not { } message)
            return true;
        PeerCipher cipher = new(key, greeting, message.AsSpan(0, PeerCipher.SaltLength));
        if (cipher.Open(PeerCipher.MessageKind.Request, message.AsSpan(PeerCipher.SaltLength)) is not { } request)
            return false;
        var secret = request.AsSpan(sizeof(int) + 1, Math.Min((int)request[sizeof(int)], MaxSecretLength)).ToArray();
        var isFound = await cancelLocal(BinaryPrimitives.ReadInt32BigEndian(request), secret);
        Send(cipher.Seal(PeerCipher.MessageKind.Response, [isFound ? (byte)1 : (byte)0]));
        return true;
    }

    public void Dispose()
    {
        _deadline.Dispose();
        _connection.Close();
    }

    private void Send(byte[] message)
    {
        if (!_connection.IsAlive)
            return;
        _connection.Write(message);
        _connection.Flush();
    }

    /// <summary>Reads this many bytes. Null if the connection closes or the deadline expires first.</summary>
    private async Task<byte[]?> ReadAsync(int length)
    {
        while (_connection.Input.Length < length)
        {
            if (!_connection.IsAlive || _deadline.IsExpired)
                return null;
            await _signal.WaitAsync();
        }

        var message = _connection.Input[..length].ToArray();
        _connection.Consume(length);
        return message;
    }
}
