using System.Security.Cryptography;

namespace Dcp.Wire.Authentication;

/// <summary>The signatures over one exchange's messages.</summary>
internal static class ScramProof
{
    public static byte[] BuildAuthMessage(string clientFirstBare, string serverFirst, string clientFinalWithoutProof) =>
        StrictBase64.ToLatin1Bytes($"{clientFirstBare},{serverFirst},{clientFinalWithoutProof}");

    public static byte[] Sign(ReadOnlySpan<byte> key, byte[] authMessage) => HMACSHA256.HashData(key, authMessage);

    /// <summary>Computes the proof from key and signature, or the key from proof and signature.</summary>
    public static byte[] Xor(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        var result = left.ToArray();
        for (var i = 0; i < result.Length; i++)
            result[i] ^= right[i];
        return result;
    }
}
