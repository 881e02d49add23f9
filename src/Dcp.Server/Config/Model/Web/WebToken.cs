using System.Security.Cryptography;
using System.Text;

namespace Dcp.Server.Config;

/// <summary>Compares tokens with those in the file, which are stored unchanged or as a SHA-256 hash.</summary>
internal static class WebToken
{
    internal const string HashPrefix = "SHA-256$";

    internal static bool IsWellFormed(string storedToken) =>
        !storedToken.StartsWith(HashPrefix, StringComparison.Ordinal)
        || GetStoredHash(storedToken) is { Length: SHA256.HashSizeInBytes };

    /// <summary>Takes the same time for every wrong token.</summary>
    internal static bool Matches(string storedToken, string token) =>
        GetStoredHash(storedToken) is { } expectedHash
        && CryptographicOperations.FixedTimeEquals(expectedHash, SHA256.HashData(Encoding.UTF8.GetBytes(token)));

    private static byte[]? GetStoredHash(string storedToken)
    {
        if (!storedToken.StartsWith(HashPrefix, StringComparison.Ordinal))
            return SHA256.HashData(Encoding.UTF8.GetBytes(storedToken));
        var hex = storedToken[HashPrefix.Length..];
        return hex.Length == 2 * SHA256.HashSizeInBytes && hex.All(char.IsAsciiHexDigit)
            ? Convert.FromHexString(hex)
            : null;
    }
}
