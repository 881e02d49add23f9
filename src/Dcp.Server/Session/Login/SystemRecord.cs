namespace Dcp.Server.Session;

/// <summary>
/// Reads a user or a group of the operating system. The C library writes its texts to memory of the caller, and a group
/// with thousands of members needs much of it.
/// </summary>
internal static class SystemRecord
{
    /// <summary>Larger than <c>struct passwd</c> and <c>struct group</c> on any system.</summary>
    private const int Size = 256;

    private const int MinBufferSize = 64 * 1024;
    private const int MaxBufferSize = 64 * 1024 * 1024;

    /// <summary>ERANGE: the texts need a larger buffer.</summary>
    private const int BufferTooSmall = 34;

    /// <summary>A function such as getpwnam_r, with what it looks for.</summary>
    internal delegate int Lookup(nint record, nint buffer, nint length, out nint found);

    /// <summary>Calls <paramref name="use"/> with the record. False if there is none.</summary>
    internal static unsafe bool TryFind(Lookup lookup, Action<nint> use)
    {
        var record = stackalloc byte[Size];
        for (var length = MinBufferSize; ; length *= 4)
        {
            fixed (byte* buffer = new byte[length])
            {
                var error = lookup((nint)record, (nint)buffer, length, out var found);
                if (error == BufferTooSmall && length < MaxBufferSize)
                    continue;
                if (error != 0 || found == 0)
                    return false;
                use((nint)record);
                return true;
            }
        }
    }
}
