namespace Dcp.Server.Config;

/// <summary>Checks the permissions of files with private keys.</summary>
internal static class KeyFile
{
    /// <summary>The widest permissions for a key: its owner may write, and a special group may read.</summary>
    private const UnixFileMode MaxPermissions =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute | UnixFileMode.GroupRead;

    /// <summary>The reason why a key's permissions are too wide. libpq and CockroachDB would refuse it too.</summary>
    internal static string? CheckPermissions(string file)
    {
        if (OperatingSystem.IsWindows() || !File.Exists(file))
            return null;
        var mode = File.GetUnixFileMode(file);
        return (mode & ~MaxPermissions) == 0
            ? null
            : $"{file}: the private key has mode 0{Convert.ToString((int)mode, 8)}, which is too permissive; "
                + "use 0600 or 0640";
    }

    /// <summary>Warns if others can read a key that all users share. It is used anyway, as in PgBouncer.</summary>
    internal static void WarnIfTooPermissive(ProblemList problems, Position at, string keyFile, string certificateFile)
    {
        if (CheckPermissions(keyFile.Length > 0 ? keyFile : certificateFile) is { } problem)
            problems.Warning(at, problem);
    }
}
