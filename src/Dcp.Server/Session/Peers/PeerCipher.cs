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
    internal enum Kind : byte
    {
        Request,
        Response,
    }

    internal byte[] Seal(Kind kind, ReadOnlySpan<byte> text)
    {
        var message = new byte[text.Length + TagLength];
        using AesGcm aes = new(_key, TagLength);
        aes.Encrypt(CreateNonce(kind), text, message.AsSpan(0, text.Length), message.AsSpan(text.Length));
        return message;
    }

    /// <summary>Null if the message was not sealed with this connection's key.</summary>
    internal byte[]? Open(Kind kind, ReadOnlySpan<byte> message)
    {
        var text = new byte[message.Length - TagLength];
        using AesGcm aes = new(_key, TagLength);
        try
        {
            aes.Decrypt(CreateNonce(kind), message[..text.Length], message[text.Length..], text);
            return text;
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }
    }

    private static byte[] CreateNonce(Kind kind)
    {
        var nonce = new byte[NonceLength];
        nonce[0] = (byte)kind;
        return nonce;
    }
}
