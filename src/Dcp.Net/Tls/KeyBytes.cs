using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Dcp.Net.Tls;

/// <summary>
/// A secret outside the memory that the garbage collector moves, so that no copies are left behind.
/// <see cref="Dispose"/> erases it.
/// </summary>
internal sealed unsafe class KeyBytes : IDisposable
{
    private readonly int _length;
    private byte* _pointer;

    /// <param name="bytes">The secret, which is copied.</param>
    internal KeyBytes(ReadOnlySpan<byte> bytes)
        : this(bytes.Length) => bytes.CopyTo(Bytes);

    internal KeyBytes(int length)
    {
        _length = length;
        _pointer = (byte*)NativeMemory.AllocZeroed((nuint)length);
    }

    /// <summary>The secret; empty after disposal.</summary>
    internal Span<byte> Bytes => new(_pointer, _pointer is null ? 0 : _length);

    public void Dispose()
    {
        CryptographicOperations.ZeroMemory(Bytes);
        NativeMemory.Free(_pointer);
        _pointer = null;
    }
}
