using Dcp.Server.Config;

namespace Dcp.Cli.Admin;

/// <summary>
/// A small configuration file with the address of a container's dcp. The health check and <c>docker exec</c> need it,
/// because they get the container's variables, but not its command.
/// </summary>
internal static class ContainerAddress
{
    /// <summary>Null if no dcp has recorded its address.</summary>
    internal static string? FindFile() => GetPaths().FirstOrDefault(File.Exists);

    /// <summary>Does nothing if there is no place for the file.</summary>
    internal static void Record(PoolerSettings settings)
    {
        // A second dcp, as for a trial, must not attract the health check.
        if (IsRecordedPoolerListening())
            return;
        var directory = settings.UnixSocketDir;
        var text = $"""
            [pgbouncer]
            listen_addr = {string.Join(',', settings.ListenAddr.Names)}
            listen_port = {settings.ListenPort}
            unix_socket_dir = {(directory is "" or ['@', ..] ? directory : Path.GetFullPath(directory))}

            """;
        foreach (var path in GetPaths())
        {
            if (TryWrite(path, text))
                return;
        }
    }

    private static bool IsRecordedPoolerListening()
    {
        if (FindFile() is not { } file)
            return false;
        ConfigSource source = new(file);
        return ConfigLoader.LoadSettings(source).Settings is { } settings
            && new LocalPooler(source, settings).IsListening();
    }

    /// <summary>Engines keep /dev/shm writable in a read-only container.</summary>
    private static IEnumerable<string> GetPaths()
    {
        // Containers may share a volume, but each has its own mount namespace.
        var id = string.Concat((new FileInfo("/proc/self/ns/mnt").LinkTarget ?? "").Where(char.IsAsciiDigit));
        return ImageSocket.Directories.Append("/dev/shm").Select(directory => $"{directory}/.dcp-address-{id}.ini");
    }

    /// <summary>Renames the file into place, so that a full disk leaves no empty one for the health check.</summary>
    private static bool TryWrite(string path, string text)
    {
        var newPath = $"{path}.new";
        try
        {
            File.Delete(newPath);
            using (StreamWriter writer = new(File.Open(newPath, FileMode.CreateNew)))
                writer.Write(text);
            File.Move(newPath, path, overwrite: true);
            return true;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
