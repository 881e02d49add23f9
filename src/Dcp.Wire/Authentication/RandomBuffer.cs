using System.Security.Cryptography;

namespace Dcp.Wire.Authentication;

/// <summary>
/// Random bytes for logins, which need a few each. They are fetched a kilobyte at a time to amortize the call overhead,
/// and erased after use. Any thread.
/// </summary>
public static class RandomBuffer
{
    private const int Size = 1024;

    [ThreadStatic]
    private static byte[]? t_buffer;

    [ThreadStatic]
    private static int t_remaining;

    /// <param name="target">At most one kilobyte.</param>
    public static void Fill(Span<byte> target)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(target.Length, Size);
        if (t_remaining < target.Length)
        {
            RandomNumberGenerator.Fill(t_buffer ??= new byte[Size]);
            t_remaining = Size;
        }

        var taken = t_buffer.AsSpan(t_remaining - target.Length, target.Length);
        taken.CopyTo(target);
        CryptographicOperations.ZeroMemory(taken);
        t_remaining -= target.Length;
    }

    /// <inheritdoc cref="Fill"/>
    public static byte[] GetBytes(int count)
    {
        var bytes = new byte[count];
        Fill(bytes);
        return bytes;
    }
}
