using Dcp.Workload.Database;

namespace Dcp.SystemTests.Support;

/// <summary>File access of an unprivileged user.</summary>
internal static class Accounts
{
    /// <summary>Returns false if a parent directory is closed to other users, as root's home is.</summary>
    public static bool CanReach(UnixAccount? account, string path)
    {
        if (account is null)
            return true;
        for (var directory = new FileInfo(path).Directory; directory is not null; directory = directory.Parent)
        {
            if (!directory.UnixFileMode.HasFlag(UnixFileMode.OtherExecute))
                return false;
        }

        return true;
    }
}
