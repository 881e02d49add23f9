using System.Runtime.InteropServices;

namespace Dcp.Server.Session;

/// <summary>
/// Reads a user or a group of the operating system. libc writes the strings into the caller's buffer, which must be
/// large for a group with thousands of members.
/// </summary>
internal static class SystemRecord
{
    /// <summary>Larger than <c>struct passwd</c> and <c>struct group</c> on any system.</summary>
    private const int RecordSize = 256;

    private const int MinBufferSize = 64 * 1024;
    private const int MaxBufferSize = 64 * 1024 * 1024;

    /// <summary>ERANGE: the texts need a larger buffer.</summary>
    private const int BufferTooSmallErrno = 34;

    /// <summary>A function such as getpwnam_r, with its search key already bound.</summary>
    internal delegate int Lookup(nint record, nint buffer, nint length, out nint found);

    /// <summary>Calls <paramref name="onFound"/> with the record. False if there is none.</summary>
    internal static unsafe bool TryFind(Lookup lookup, Action<nint> onFound)
    {
        var record = stackalloc byte[RecordSize];
        for (var length = MinBufferSize; ; length *= 4)
        {
            fixed (byte* buffer = new byte[length])
            {
                var error = lookup((nint)record, (nint)buffer, length, out var found);
                if (error == BufferTooSmallErrno && length < MaxBufferSize)
                    continue;
                if (error != 0 || found == 0)
                    return false;
                onFound((nint)record);
                return true;
            }
        }
    }
}

/// <summary>The names of the operating system's users. May block, for example on a directory server.</summary>
internal static partial class SystemUsers
{
    /// <summary>The user's name; null if the id is unknown.</summary>
    internal static string? GetName(uint userId)
    {
        string? name = null;
        _ = SystemRecord.TryFind(
            (record, buffer, length, out found) => GetUser(userId, record, buffer, length, out found),
            record => name = Marshal.PtrToStringUTF8(Marshal.ReadIntPtr(record))
        );
        return name;
    }

    [LibraryImport("libc", EntryPoint = "getpwuid_r")]
    private static partial int GetUser(uint userId, nint record, nint buffer, nint length, out nint found);
}
