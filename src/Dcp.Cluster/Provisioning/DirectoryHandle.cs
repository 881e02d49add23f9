using System.Runtime.InteropServices;
using Dcp.Net;
using Microsoft.Win32.SafeHandles;

namespace Dcp.Cluster.Provisioning;

/// <summary>
/// An open directory, whose entries are opened without following symbolic links. A check of the path would not be
/// enough, because the owner of a directory can replace an entry by a link between the check and the use.
/// </summary>
internal sealed class DirectoryHandle : IDisposable
{
    private const int NoSuchFileErrno = 2;

    private static readonly bool s_isArm = RuntimeInformation.ProcessArchitecture == Architecture.Arm64;

    // O_DIRECTORY and O_NOFOLLOW depend on the processor.
    private static readonly int s_directoryFlag = s_isArm ? 0x4000 : 0x10000;
    private static readonly int s_noFollowFlag = s_isArm ? 0x8000 : 0x20000;

    private readonly string _path;

    private DirectoryHandle(SafeFileHandle handle, string path) => (Handle, _path) = (handle, path);

    internal SafeFileHandle Handle { get; }

    /// <summary>
    /// Opens a directory that only root can replace, so its own path may have links. Null if missing.
    /// </summary>
    internal static DirectoryHandle? Open(string path) =>
        Open(path, s_directoryFlag, path) is { } handle ? new DirectoryHandle(handle, path) : null;

    /// <summary>Null if the entry is missing.</summary>
    /// <exception cref="IOException">The entry is a link, or no directory.</exception>
    internal DirectoryHandle? OpenDirectory(string name) =>
        Open(GetPath(name), s_directoryFlag | s_noFollowFlag, $"{_path}/{name}") is { } handle
            ? new DirectoryHandle(handle, $"{_path}/{name}")
            : null;

    /// <summary>Opens a file for reading. Null if it is missing.</summary>
    /// <exception cref="IOException">The entry is a link or a pipe.</exception>
    internal FileStream? OpenFile(string name)
    {
        if (Open(GetPath(name), s_noFollowFlag | NativeFile.NonBlocking, $"{_path}/{name}") is not { } handle)
            return null;
        FileStream file = new(handle, FileAccess.Read, bufferSize: 0);
        if (file.CanSeek)
            return file;
        file.Dispose();
        throw new IOException($"{_path}/{name} is not a regular file");
    }

    /// <summary>Creates, replaces or removes an entry, through a path that leads to this very directory.</summary>
    internal void Change(string name, Action<string> change)
    {
        try
        {
            change(GetPath(name));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new IOException(e.Message.Replace(GetPath(""), $"{_path}/", StringComparison.Ordinal), e);
        }
    }

    public void Dispose() => Handle.Dispose();

    private string GetPath(string name) => $"/proc/self/fd/{Handle.DangerousGetHandle()}/{name}";

    private static SafeFileHandle? Open(string path, int flags, string displayPath)
    {
        var handle = NativeFile.Open(path, flags | NativeFile.CloseOnExec, 0);
        if (!handle.IsInvalid)
            return handle;

        var errno = Marshal.GetLastPInvokeError();
        handle.Dispose();
        return errno == NoSuchFileErrno
            ? null
            : throw new IOException($"{displayPath}: {Marshal.GetPInvokeErrorMessage(errno)}");
    }
}
