using System.Buffers.Binary;
using System.Net.Security;
using System.Security.Cryptography;

namespace Dcp.Net.Tls;

/// <summary>A cipher suite of TLS 1.3, with the derivation of its keys (RFC 9846, 7.1 and 7.3).</summary>
internal sealed class RecordSuite
{
    private static readonly RecordSuite[] s_all =
    [
        new(TlsCipherSuite.TLS_AES_128_GCM_SHA256, OpenSsl.Aes128Gcm, 16, HashAlgorithmName.SHA256),
        new(TlsCipherSuite.TLS_AES_256_GCM_SHA384, OpenSsl.Aes256Gcm, 32, HashAlgorithmName.SHA384),
        new(TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256, OpenSsl.ChaCha20Poly1305, 32, HashAlgorithmName.SHA256),
    ];

    private readonly Func<nint> _getCipher;
    private readonly HashAlgorithmName _hash;

    private RecordSuite(TlsCipherSuite id, Func<nint> cipher, int keySize, HashAlgorithmName hash)
    {
        Id = id;
        _getCipher = cipher;
        KeySize = keySize;
        _hash = hash;
    }

    internal TlsCipherSuite Id { get; }

    internal int KeySize { get; }

    /// <summary>OpenSSL's cipher.</summary>
    internal nint Cipher => _getCipher();

    /// <summary>Null for suites that OpenSSL has to handle itself.</summary>
    internal static RecordSuite? Find(TlsCipherSuite id) => Array.Find(s_all, suite => suite.Id == id);

    /// <summary>HKDF-Expand-Label without a context.</summary>
    internal void ExpandLabel(ReadOnlySpan<byte> secret, ReadOnlySpan<byte> label, Span<byte> target)
    {
        const int maxInfoLength = 32;
        Span<byte> info = stackalloc byte[maxInfoLength];
        var prefix = "tls13 "u8;
        BinaryPrimitives.WriteUInt16BigEndian(info, (ushort)target.Length);
        info[2] = (byte)(prefix.Length + label.Length);
        prefix.CopyTo(info[3..]);
        label.CopyTo(info[(3 + prefix.Length)..]);
        var end = 3 + prefix.Length + label.Length;
        info[end] = 0;
        HKDF.Expand(_hash, secret, target, info[..(end + 1)]);
    }
}
