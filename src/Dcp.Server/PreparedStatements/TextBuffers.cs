using System.Buffers;

namespace Dcp.Server.PreparedStatements;

/// <summary>
/// Buffers for long statements. The pool keeps at most 8 MB, whereas the shared one would keep hundreds. Any thread.
/// </summary>
internal static class TextBuffers
{
    private static readonly ArrayPool<byte> s_pool = ArrayPool<byte>.Create(1 << 20, maxArraysPerBucket: 4);

    internal static byte[] Rent(int minLength) => s_pool.Rent(minLength);

    /// <summary>Erases the buffer first, because a statement may contain secrets of its client.</summary>
    internal static void Return(byte[] buffer, int usedLength)
    {
        buffer.AsSpan(0, usedLength).Clear();
        s_pool.Return(buffer);
    }
}
