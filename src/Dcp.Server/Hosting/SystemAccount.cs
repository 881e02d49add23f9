using System.Runtime.InteropServices;
using Dcp.Server.Config;
using Dcp.Server.Session;

namespace Dcp.Server.Hosting;

/// <summary>
/// Users and groups of the operating system, and the change to another user. Used at the start, before anything is
/// opened.
/// </summary>
internal static partial class SystemAccount
{
    private const int IdOffset = 16;
    private const int PrimaryGroupIdOffset = 20;

    /// <summary>Changes to this user with its groups, permanently. Does nothing if it is already the user.</summary>
    /// <exception cref="IOException">The user does not exist, or the process may not change.</exception>
    internal static void SwitchTo(string user)
    {
        // The platform has chosen the user of an unprivileged container, whatever a file for another image says.
        if (GetEffectiveUserId() != 0 && EnvironmentVariables.FromProcess().IsInContainer)
            return;
        var (userId, groupId) = Find(user);
        if (GetEffectiveUserId() == userId)
            return;
        if (InitGroups(user, groupId) != 0 || SetGroupId(groupId) != 0 || SetUserId(userId) != 0)
            throw new IOException(
                $"user \"{user}\": could not switch to this user: {Marshal.GetLastPInvokeErrorMessage()}"
            );
    }

    /// <exception cref="IOException">The user does not exist.</exception>
    internal static (uint UserId, uint GroupId) Find(string user)
    {
        (uint, uint) ids = default;
        return SystemRecord.TryFind(
            (record, buffer, length, out found) => FindUser(user, record, buffer, length, out found),
            record => ids = (ReadId(record + IdOffset), ReadId(record + PrimaryGroupIdOffset))
        )
            ? ids
            : throw new IOException($"user \"{user}\": no such operating system user");
    }

    /// <exception cref="IOException">The group does not exist.</exception>
    internal static uint GetGroupId(string group)
    {
        var id = 0u;
        return SystemRecord.TryFind(
            (record, buffer, length, out found) => FindGroup(group, record, buffer, length, out found),
            record => id = ReadId(record + IdOffset)
        )
            ? id
            : throw new IOException($"unix_socket_group \"{group}\": no such operating system group");
    }

    private static uint ReadId(nint address) => (uint)Marshal.ReadInt32(address);

    [LibraryImport("libc", EntryPoint = "getpwnam_r", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int FindUser(string name, nint record, nint buffer, nint length, out nint found);

    [LibraryImport("libc", EntryPoint = "getgrnam_r", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int FindGroup(string name, nint record, nint buffer, nint length, out nint found);

    [LibraryImport("libc", EntryPoint = "geteuid")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial uint GetEffectiveUserId();

    [LibraryImport("libc", EntryPoint = "initgroups", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int InitGroups(string user, uint group);

    [LibraryImport("libc", EntryPoint = "setgid", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetGroupId(uint group);

    [LibraryImport("libc", EntryPoint = "setuid", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetUserId(uint user);
}
