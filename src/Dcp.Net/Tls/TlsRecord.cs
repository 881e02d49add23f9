using System.Buffers.Binary;

namespace Dcp.Net.Tls;

/// <summary>The format of TLS records: a type, a version and a length (RFC 9846, 5.1; RFC 5246, 6.2).</summary>
internal static class TlsRecord
{
    /// <summary>Limit of data in one record, in bytes.</summary>
    internal const int MaxPlaintextSize = 16 * 1024;

    /// <summary>
    /// Limit of data in one record to a client, as in PostgreSQL. libpq may read no more than this, and then waits for
    /// its socket, although the rest of a larger record has already left the socket for the TLS library's buffer.
    /// </summary>
    internal const int MaxPlaintextSizeToClient = 8 * 1024;

    internal const int HeaderSize = 5;

    /// <summary>The length of the authentication tag that the suites of TLS 1.3 add.</summary>
    internal const int TagSize = 16;

    /// <summary>The longest body in TLS 1.3.</summary>
    internal const int MaxCiphertextSize = MaxPlaintextSize + 256;

    private const int MaxBodySize = MaxPlaintextSize + 2048;
    private const byte MinType = 20;
    private const byte MaxType = 23;
    private const byte HandshakeType = 22;

    /// <summary>The length of the first record with its header; 0 if it is incomplete; -1 if this is not TLS.</summary>
    internal static int GetLength(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > 0 && bytes[0] is < MinType or > MaxType)
            return -1;
        if (bytes.Length > 1 && bytes[1] != 3)
            return -1;
        if (bytes.Length < HeaderSize)
            return 0;
        var bodyLength = BinaryPrimitives.ReadUInt16BigEndian(bytes[3..]);
        if (bodyLength > MaxBodySize)
            return -1;
        return bytes.Length >= HeaderSize + bodyLength ? HeaderSize + bodyLength : 0;
    }

    /// <summary>The number of complete records.</summary>
    internal static int CountComplete(ReadOnlySpan<byte> bytes)
    {
        var count = 0;
        for (var length = GetLength(bytes); length > 0; length = GetLength(bytes))
        {
            bytes = bytes[length..];
            count++;
        }

        return count;
    }

    /// <summary>The bytes may be the beginning of a connection: the first record belongs to a handshake.</summary>
    internal static bool IsHandshakeStart(ReadOnlySpan<byte> bytes) => bytes.Length == 0 || bytes[0] == HandshakeType;
}
