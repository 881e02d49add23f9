using System.Runtime.InteropServices;
using Dcp.Net;
using Microsoft.Win32.SafeHandles;

namespace Dcp.Server.Hosting;

/// <summary>
/// Standard error or a file. Every write goes to the end of the file, even if other processes write to it (O_APPEND),
/// because two processes share the log during a takeover. Calls block as long as the disk or the reader does. One
/// thread.
/// </summary>
/// <param name="path">The file; null for standard error.</param>
/// <param name="closesAfterWrite">The file is only open while lines are written, so that it can be moved away.</param>
internal sealed class LogFileWriter(string? path, bool closesAfterWrite = false) : IDisposable
{
    private const int StandardError = 2;
    private const int WriteOnlyFlag = 1;
    private const int CreateFlag = 0x40;
    private const int AppendFlag = 0x400;
    private const int FilePermissions = 0x1A4;
    private const int InterruptedErrno = 4;
    private const int TryAgainErrno = 11;

    private SafeFileHandle? _file = path is null ? new SafeFileHandle(StandardError, ownsHandle: false) : null;
    private bool _hasPartialLine;

    internal string Name => path ?? "standard error";

    internal bool IsOpen => _file is not null;

    /// <summary>The file has to be opened, perhaps again.</summary>
    internal bool NeedsReopen { get; private set; } = path is not null;

    /// <summary>
    /// Opens the file again, because it may have been moved. Until that succeeds, the old file is used.
    /// </summary>
    /// <exception cref="IOException">The file cannot be opened. Each later write tries again.</exception>
    internal void Reopen()
    {
        if (path is null)
            return;
        NeedsReopen = true;
        var file = NativeFile.Open(
            path,
            WriteOnlyFlag | CreateFlag | AppendFlag | NativeFile.CloseOnExec,
            FilePermissions
        );
        if (file.IsInvalid)
            throw new IOException($"cannot open {Name}: {Marshal.GetLastPInvokeErrorMessage()}");
        _file?.Dispose();
        _file = file;
        NeedsReopen = false;
        _hasPartialLine = false;
    }

    /// <summary>Writes whole lines.</summary>
    /// <param name="bytesWritten">The number of their bytes that were written, also after an exception.</param>
    /// <exception cref="IOException">The lines were not written, or only in part.</exception>
    internal void Write(ReadOnlySpan<byte> lines, out int bytesWritten)
    {
        bytesWritten = 0;
        if (NeedsReopen)
        {
            try
            {
                Reopen();
            }
            catch (IOException) when (_file is not null)
            {
                // The old file is used until then.
            }
        }

        if (_hasPartialLine)
            WriteAll("\n"u8, out _);
        _hasPartialLine = false;
        WriteAll(lines, out bytesWritten);
        if (!closesAfterWrite)
            return;
        Dispose();
        (_file, NeedsReopen) = (null, true);
    }

    public void Dispose() => _file?.Dispose();

    private void WriteAll(ReadOnlySpan<byte> bytes, out int bytesWritten)
    {
        for (bytesWritten = 0; bytesWritten < bytes.Length; )
        {
            var count = NativeFile.Write(_file!, bytes[bytesWritten..], bytes.Length - bytesWritten);
            if (count > 0)
            {
                bytesWritten += (int)count;
                continue;
            }

            switch (Marshal.GetLastPInvokeError())
            {
                case InterruptedErrno:
                    break;
                case TryAgainErrno:
                    // Another process may have made the shared standard error non-blocking.
                    NativeFile.Wait(StandardError, NativeFile.Writable, -1);
                    break;
                default:
                    _hasPartialLine |= bytesWritten > 0 && bytes[bytesWritten - 1] != '\n';
                    throw new IOException($"cannot write to {Name}: {Marshal.GetLastPInvokeErrorMessage()}");
            }
        }
    }
}
