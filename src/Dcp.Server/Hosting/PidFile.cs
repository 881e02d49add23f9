using System.Globalization;
using System.Text;
using Dcp.Net;

namespace Dcp.Server.Hosting;

/// <summary>A file with the process's id, which exists as long as the process.</summary>
internal sealed class PidFile : IDisposable
{
    private readonly string _path;
    private int? _previousPid;

    private PidFile(string path, int? previousPid)
    {
        _path = path;
        _previousPid = previousPid;
    }

    /// <summary>Writes the file; nothing for an empty path.</summary>
    /// <param name="previousPid">The process that is being taken over, which may own the file.</param>
    /// <exception cref="IOException">The file cannot be written, or belongs to another running pooler.</exception>
    internal static PidFile Write(string path, int? previousPid = null)
    {
        if (path.Length > 0)
        {
            if (ReadPid(path) is { } pid && pid != previousPid && IsAnotherPooler(pid))
                throw new IOException($"{path}: process {pid} is still running");
            Write(path, Environment.ProcessId);
        }

        return new PidFile(path, previousPid);
    }

    /// <summary>The takeover has succeeded, so the file is never given back.</summary>
    internal void Keep() => _previousPid = null;

    /// <summary>Writes the file again, because the process that was taken over has removed it at its end.</summary>
    internal void Rewrite()
    {
        Keep();
        if (_path.Length > 0)
            Write(_path, Environment.ProcessId);
    }

    /// <summary>
    /// Removes the file, or empties it if that is forbidden. If a takeover has failed, gives it back to the other
    /// process.
    /// </summary>
    public void Dispose()
    {
        if (_path.Length == 0 || ReadPid(_path) != Environment.ProcessId)
            return;
        if (_previousPid is { } pid && IsAlive(pid))
            Write(_path, pid);
        else if (!TryDelete(_path))
            File.WriteAllText(_path, "");
    }

    /// <summary>The process named in the file; null if there is none.</summary>
    internal static int? ReadPid(string path) =>
        File.Exists(path) && int.TryParse(File.ReadAllText(path).Trim(), CultureInfo.InvariantCulture, out var pid)
            ? pid
            : null;

    /// <summary>
    /// The process is another pooler. After a crash, the number may belong to any process, and in a restarted container
    /// it is often this process's own.
    /// </summary>
    private static bool IsAnotherPooler(int pid) =>
        pid != Environment.ProcessId
        && GetProgramName(pid) is { } program
        && (program is "dcp" or "pgbouncer" || program == GetProgramName(Environment.ProcessId));

    private static bool IsAlive(int pid) => GetProgramName(pid) is not null;

    /// <summary>Null if the process has ended.</summary>
    private static string? GetProgramName(int pid) =>
        ProcessStat.Read(pid) is { IsAlive: true } stat ? stat.Name : null;

    /// <summary>
    /// Removes an old file, so that the new one cannot follow a link that another user has created. False if that is
    /// impossible, because it is a device, or a file in a directory without write permission.
    /// </summary>
    private static bool TryDelete(string path)
    {
        if (Path.GetFullPath(path).StartsWith("/dev/", StringComparison.Ordinal))
            return false;
        try
        {
            File.Delete(path);
            return true;
        }
        catch (UnauthorizedAccessException) when (new FileInfo(path) is { Exists: true, LinkTarget: null })
        {
            return false;
        }
    }

    private static void Write(string path, int pid)
    {
        try
        {
            var mode = TryDelete(path) ? FileMode.CreateNew : FileMode.Create;
            using FileStream file = new(path, mode, FileAccess.Write, FileShare.Read);
            file.Write(Encoding.ASCII.GetBytes($"{pid}\n"));
        }
        catch (DirectoryNotFoundException e)
        {
            throw new IOException($"pidfile {path}: directory does not exist", e);
        }
        catch (UnauthorizedAccessException e)
        {
            throw new IOException($"pidfile {path}: permission denied", e);
        }
    }
}
