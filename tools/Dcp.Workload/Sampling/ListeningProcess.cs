using System.Globalization;

namespace Dcp.Workload.Sampling;

/// <summary>
/// Finds the local process that listens on a TCP port, using <c>/proc</c>. Only root can find other users' processes.
/// </summary>
internal static class ListeningProcess
{
    private const string ListenState = "0A";

    /// <summary>
    /// Returns the listener's process ID; null if none is visible. If there are several, returns the lowest, which is
    /// normally the parent.
    /// </summary>
    public static int? Find(int port, string root = "/proc")
    {
        HashSet<string> sockets =
        [
            .. FindSockets(Path.Combine(root, "net/tcp"), port),
            .. FindSockets(Path.Combine(root, "net/tcp6"), port),
        ];
        if (sockets.Count == 0)
            return null;
        int[] ownerPids =
        [
            .. Directory
                .EnumerateDirectories(root)
                .Select(Path.GetFileName)
                .Where(name => name!.All(char.IsAsciiDigit))
                .Where(name => HasSocket(Path.Combine(root, name!, "fd"), sockets))
                .Select(name => int.Parse(name!, CultureInfo.InvariantCulture)),
        ];
        return ownerPids.Length == 0 ? null : ownerPids.Min();
    }

    private static IEnumerable<string> FindSockets(string file, int port)
    {
        if (!File.Exists(file))
            yield break;
        var suffix = $":{port:X4}";
        foreach (var line in File.ReadLines(file).Skip(1))
        {
            // sl local remote state queues timer retransmit uid timeout inode
            var fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            if (fields.Length > 9 && fields[3] == ListenState && fields[1].EndsWith(suffix, StringComparison.Ordinal))
                yield return $"socket:[{fields[9]}]";
        }
    }

    private static bool HasSocket(string directory, HashSet<string> sockets)
    {
        try
        {
            return Directory
                .EnumerateFileSystemEntries(directory)
                .Any(file => new FileInfo(file).LinkTarget is { } target && sockets.Contains(target));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The process has ended, or belongs to another user.
            return false;
        }
    }
}
