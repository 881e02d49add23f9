using System.Security.Cryptography;
using Dcp.Server.Config;

namespace Dcp.Server.Session;

/// <summary>
/// Seals the two messages of a connection between peers with AES-GCM. Its key is derived from the shared one and a
/// random number of each side, so a recorded message is useless on another connection. Requests are encrypted because
/// they hold a cancel key, and another pod may have been given a peer's address.
/// </summary>
internal sealed class PeerCipher(SigningKey sharedKey, ReadOnlySpan<byte> greeting, ReadOnlySpan<byte> salt)
{
    internal const int SaltLength = 16;
    internal const int TagLength = 16;

    private const int NonceLength = 12;

    private readonly byte[] _key = HMACSHA256.HashData(sharedKey.Bytes, [.. greeting, .. salt]);

    /// <summary>The kind of a message is its nonce, because a connection has one of each.</summary>
    internal enum MessageKind : byte
    {
        Request,
        Response,
    }

    internal byte[] Seal(MessageKind kind, ReadOnlySpan<byte> plaintext)
    {
        var message = new byte[plaintext.Length + TagLength];
        using AesGcm aes = new(_key, TagLength);
        aes.Encrypt(CreateNonce(kind), plaintext, message.AsSpan(..^TagLength), message.AsSpan(plaintext.Length));
        return message;
    }

    /// <summary>Null if the message was not sealed with this connection's key.</summary>
    internal byte[]? Open(MessageKind kind, ReadOnlySpan<byte> message)
    {
        var plaintext = new byte[message.Length - TagLength];
        using AesGcm aes = new(_key, TagLength);
        try
        {
            aes.Decrypt(CreateNonce(kind), message[..plaintext.Length], message[plaintext.Length..], plaintext);
            return plaintext;
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }
    }

    private static byte[] CreateNonce(MessageKind kind)
    {
        var nonce = new byte[NonceLength];
        nonce[0] = (byte)kind;
        return nonce;
    }
}
