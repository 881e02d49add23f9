using System.Globalization;

namespace Dcp.Workload.Database;

/// <summary>A local user from <c>/etc/passwd</c>.</summary>
public sealed record UnixAccount(string Name, int Uid, int Gid)
{
    /// <summary>
    /// The user to run a database as when this process is root: <c>postgres</c>, or else <c>nobody</c>. Null if this
    /// process is not root.
    /// </summary>
    public static UnixAccount? ForDatabase()
    {
        if (!Environment.IsPrivilegedProcess)
            return null;
        var lines = File.ReadAllLines("/etc/passwd");
        return Find(lines, "postgres")
            ?? Find(lines, "nobody")
            ?? throw new DatabaseUnavailableException(
                "PostgreSQL refuses to run as root, and /etc/passwd has neither 'postgres' nor 'nobody' to run it as."
            );
    }

    internal static UnixAccount? Find(IEnumerable<string> passwdLines, string name)
    {
        foreach (var line in passwdLines)
        {
            var fields = line.Split(':');
            if (
                fields.Length >= 4
                && fields[0] == name
                && int.TryParse(fields[2], NumberStyles.None, CultureInfo.InvariantCulture, out var uid)
                && int.TryParse(fields[3], NumberStyles.None, CultureInfo.InvariantCulture, out var gid)
            )
            {
                return new UnixAccount(name, uid, gid);
            }
        }

        return null;
    }
}
