using System.Buffers.Binary;
using Dcp.Wire;

namespace Dcp.Server.Frontends;

/// <summary>Recognizes the first bytes of a PostgreSQL client that may be sent again to another server.</summary>
internal static class StartupBytes
{
    /// <summary>The length of a request for encryption.</summary>
    internal const int EncryptionRequestLength = 8;

    private const int MaxPacketLength = 10_000;

    /// <summary>
    /// The bytes begin a login: a startup packet, a request for encryption, or TLS without one. A server that closes
    /// the connection without a response has not acted on it. A cancel request is different, because closing is its
    /// answer.
    /// </summary>
    internal static bool IsLoginStart(ReadOnlySpan<byte> bytes) =>
        IsStartup(bytes) || IsEncryptionRequest(bytes) || IsClientHello(bytes);

    /// <summary>The bytes are a request for encryption, which has a response of one byte.</summary>
    internal static bool IsEncryptionRequest(ReadOnlySpan<byte> bytes) =>
        ReadStartupCode(bytes) is StartupCode.SslRequest or StartupCode.GssEncRequest;

    /// <summary>The bytes begin a startup packet of protocol 3, which can be answered with an error.</summary>
    internal static bool IsStartup(ReadOnlySpan<byte> bytes) => ReadStartupCode(bytes) >> 16 == 3;

    /// <summary>There are too few bytes to decide, but they match so far.</summary>
    internal static bool MayBeStartup(ReadOnlySpan<byte> bytes) =>
        bytes.Length < EncryptionRequestLength && bytes[0] == 0;

    /// <summary>
    /// The bytes are the first record of a TLS handshake (RFC 8446, 5.1 and 4), with which clients of PostgreSQL 17 and
    /// later may begin.
    /// </summary>
    private static bool IsClientHello(ReadOnlySpan<byte> bytes) =>
        bytes.Length >= EncryptionRequestLength && bytes[0] == 0x16 && bytes[1] == 3 && bytes[5] == 1;

    private static int ReadStartupCode(ReadOnlySpan<byte> bytes)
    {
        if (
            bytes.Length < EncryptionRequestLength
            || BinaryPrimitives.ReadInt32BigEndian(bytes) is not (>= 8 and <= MaxPacketLength)
        )
            return 0;
        return BinaryPrimitives.ReadInt32BigEndian(bytes[4..]);
    }
}
