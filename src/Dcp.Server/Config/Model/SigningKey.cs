using System.Security.Cryptography;

namespace Dcp.Server.Config;

/// <summary>A key for signatures, read from a file with hexadecimal digits. Never printed. Immutable.</summary>
public sealed class SigningKey : IEquatable<SigningKey>
{
    /// <summary>Number of digits: at least as many bits as the hash, at most one block of it.</summary>
    private const int MinDigits = 64,
        MaxDigits = 128;

    private readonly byte[] _bytes;

    private SigningKey(string file, byte[] bytes)
    {
        File = file;
        _bytes = bytes;
    }

    public string File { get; }

    internal ReadOnlySpan<byte> Bytes => _bytes;

    /// <summary>Null: the file cannot be read, or holds no key.</summary>
    public static SigningKey? Read(string file)
    {
        if (Ini.TextFile.Read(file, MaxDigits + 2, out _, out _) is not { } text)
            return null;
        text = text.Trim();
        return text.Length is >= MinDigits and <= MaxDigits && text.Length % 2 == 0 && text.All(char.IsAsciiHexDigit)
            ? new SigningKey(file, Convert.FromHexString(text))
            : null;
    }

    public bool Equals(SigningKey? other) =>
        other is not null && CryptographicOperations.FixedTimeEquals(_bytes, other._bytes);

    public override bool Equals(object? obj) => Equals(obj as SigningKey);

    // Equal keys may come from different files, and a hash of the bytes would tell something about them.
    public override int GetHashCode() => _bytes.Length;

    public override string ToString() => $"{File} (hidden)";
}
