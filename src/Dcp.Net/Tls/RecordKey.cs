using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Dcp.Net.Tls;

/// <summary>
/// The key for one direction of TLS 1.3, with the number of its records (RFC 9846, 5.2 and 5.3). OpenSSL does the
/// encryption.
/// </summary>
internal sealed unsafe class RecordKey : IDisposable
{
    private const int NonceSize = 12;

    private readonly bool _encrypts;
    private readonly KeyBytes _secret;
    private nint _cipher = OpenSsl.NewCipher();
    private uint _nonceHead;
    private ulong _nonceTail;

    /// <param name="secret">The direction's traffic secret; it is copied.</param>
    /// <param name="sequence">The number of records that were already encrypted with it.</param>
    internal RecordKey(RecordSuite suite, ReadOnlySpan<byte> secret, bool encrypts, ulong sequence)
    {
        Suite = suite;
        _encrypts = encrypts;
        _secret = new KeyBytes(secret);
        InstallKey();
        Sequence = sequence;
    }

    internal RecordSuite Suite { get; }

    internal ReadOnlySpan<byte> Secret => _secret.Bytes;

    internal ulong Sequence { get; private set; }

    /// <summary>Changes to the next key, as both ends do after a KeyUpdate.</summary>
    internal void Rotate()
    {
        Span<byte> next = stackalloc byte[Secret.Length];
        Suite.ExpandLabel(Secret, "traffic upd"u8, next);
        next.CopyTo(_secret.Bytes);
        CryptographicOperations.ZeroMemory(next);
        InstallKey();
        Sequence = 0;
    }

    /// <summary>
    /// Encrypts a record in place: a header, the content, and space for the tag. False if OpenSSL fails.
    /// </summary>
    internal bool Encrypt(Span<byte> record)
    {
        var count = record.Length - TlsRecord.HeaderSize - TlsRecord.TagSize;
        var nonce = stackalloc byte[NonceSize];
        WriteNextNonce(nonce);
        int written;
        fixed (byte* start = record)
        {
            var body = start + TlsRecord.HeaderSize;
            return OpenSsl.StartCipher(_cipher, 0, 0, null, nonce, -1) == 1
                && OpenSsl.Authenticate(_cipher, null, &written, start, TlsRecord.HeaderSize) == 1
                && OpenSsl.UpdateCipher(_cipher, body, &written, body, count) == 1
                && OpenSsl.FinalizeCipher(_cipher, body + count, &written) == 1
                && OpenSsl.ControlCipher(_cipher, OpenSsl.GetTagCommand, TlsRecord.TagSize, body + count) == 1;
        }
    }

    /// <summary>Decrypts a whole record. False if it was encrypted with another key, or is out of order.</summary>
    internal bool Decrypt(ReadOnlySpan<byte> record, Span<byte> target)
    {
        var count = record.Length - TlsRecord.HeaderSize - TlsRecord.TagSize;
        var nonce = stackalloc byte[NonceSize];
        WriteNextNonce(nonce);
        int written;
        fixed (byte* start = record)
        fixed (byte* plain = target)
        {
            var body = start + TlsRecord.HeaderSize;
            return OpenSsl.StartCipher(_cipher, 0, 0, null, nonce, -1) == 1
                && OpenSsl.Authenticate(_cipher, null, &written, start, TlsRecord.HeaderSize) == 1
                && OpenSsl.UpdateCipher(_cipher, plain, &written, body, count) == 1
                && OpenSsl.ControlCipher(_cipher, OpenSsl.SetTagCommand, TlsRecord.TagSize, body + count) == 1
                && OpenSsl.FinalizeCipher(_cipher, plain + count, &written) == 1;
        }
    }

    public void Dispose()
    {
        OpenSsl.FreeCipher(_cipher);
        _cipher = 0;
        _secret.Dispose();
    }

    private void InstallKey()
    {
        Span<byte> key = stackalloc byte[Suite.KeySize];
        Span<byte> nonce = stackalloc byte[NonceSize];
        Suite.ExpandLabel(Secret, "key"u8, key);
        Suite.ExpandLabel(Secret, "iv"u8, nonce);
        _nonceHead = BinaryPrimitives.ReadUInt32BigEndian(nonce);
        _nonceTail = BinaryPrimitives.ReadUInt64BigEndian(nonce[sizeof(uint)..]);
        fixed (byte* start = key)
        {
            if (OpenSsl.SetCipher(_cipher, Suite.Cipher, 0, start, null, _encrypts ? 1 : 0) != 1)
                throw new CryptographicException($"OpenSSL has no cipher for {Suite.Id}");
        }

        CryptographicOperations.ZeroMemory(key);
    }

    private void WriteNextNonce(byte* nonce)
    {
        BinaryPrimitives.WriteUInt32BigEndian(new Span<byte>(nonce, sizeof(uint)), _nonceHead);
        BinaryPrimitives.WriteUInt64BigEndian(
            new Span<byte>(nonce + sizeof(uint), sizeof(ulong)),
            _nonceTail ^ Sequence++
        );
    }
}
