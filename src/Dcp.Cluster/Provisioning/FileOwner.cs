using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Dcp.Cluster.Provisioning;

/// <summary>The user and group of a file. Symbolic links are never followed.</summary>
internal readonly partial record struct FileOwner(uint UserId, uint GroupId)
{
    // AT_FDCWD, AT_SYMLINK_NOFOLLOW, AT_EMPTY_PATH and STATX_UID | STATX_GID.
    // Unlike stat, statx has one layout on all processors.
    private const int AtFdCwd = -100;
    private const int AtSymlinkNoFollow = 0x100;
    private const int AtEmptyPath = 0x1000;
    private const uint StatxOwnerMask = 0x18;
    private const int StatxWordCount = 64;
    private const int UserIdWordIndex = 5;

    /// <exception cref="IOException">The file is missing.</exception>
    internal static FileOwner Of(string path) => Read(AtFdCwd, path, AtSymlinkNoFollow);

    internal static FileOwner Of(SafeFileHandle file) => Read((int)file.DangerousGetHandle(), "", AtEmptyPath);

    /// <exception cref="IOException">The file is missing, or this process may not change it.</exception>
    internal void Apply(string path)
    {
        if (Of(path) != this && ChangeOwner(path, UserId, GroupId) != 0)
            throw new IOException($"cannot change the owner of {path}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    /// <exception cref="IOException">This process may not change the file.</exception>
    internal void Apply(SafeFileHandle file)
    {
        if (Of(file) != this && ChangeOwner(file, UserId, GroupId) != 0)
            throw new IOException($"cannot change the owner of a file: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    private static FileOwner Read(int directory, string path, int flags)
    {
        Span<uint> status = stackalloc uint[StatxWordCount];
        return Statx(directory, path, flags, StatxOwnerMask, status) == 0
            ? new FileOwner(status[UserIdWordIndex], status[UserIdWordIndex + 1])
            : throw new IOException($"{path}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    [LibraryImport("libc", EntryPoint = "fchown", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int ChangeOwner(SafeFileHandle file, uint user, uint group);

    [LibraryImport("libc", EntryPoint = "statx", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Statx(int directory, string path, int flags, uint fields, Span<uint> status);

    [LibraryImport("libc", EntryPoint = "lchown", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int ChangeOwner(string path, uint user, uint group);
}
