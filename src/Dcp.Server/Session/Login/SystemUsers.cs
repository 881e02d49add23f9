using System.Runtime.InteropServices;

namespace Dcp.Server.Session;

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
