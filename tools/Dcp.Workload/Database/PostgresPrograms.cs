using System.Globalization;

namespace Dcp.Workload.Database;

/// <summary>
/// Finds the PostgreSQL server executables. Debian keeps them off the PATH, in one directory per version. A downloaded
/// copy (<see cref="PostgresDownloader"/>) is the last resort.
/// </summary>
public static class PostgresPrograms
{
    private static readonly string[] VersionRoots = ["/usr/lib/postgresql", "/usr/lib64/postgresql"];

    public const string MissingMessage =
        "No PostgreSQL server was found in /usr/lib/postgresql/*/bin or on the PATH. "
        + "Install it (Debian, Ubuntu: apt-get install postgresql; Fedora: dnf install postgresql-server).";

    public static bool AreInstalled => Find() is not null;

    /// <summary>Returns the directory of the newest <c>initdb</c> and <c>postgres</c>.</summary>
    /// <exception cref="DatabaseUnavailableException">
    /// None was found. The message names the package to install.
    /// </exception>
    public static string FindDirectory() => Find() ?? throw new DatabaseUnavailableException(MissingMessage);

    private static string? Find() =>
        Find(
            VersionRoots,
            $"{Environment.GetEnvironmentVariable("PATH")}:{Path.Combine(PostgresDownloader.InstallDirectory, "bin")}"
        );

    internal static string? Find(IEnumerable<string> versionRoots, string path)
    {
        var binDirectories = versionRoots
            .Where(Directory.Exists)
            .SelectMany(Directory.GetDirectories)
            .OrderByDescending(ParseVersion)
            .Select(directory => Path.Combine(directory, "bin"));
        return binDirectories
            .Concat(path.Split(':', StringSplitOptions.RemoveEmptyEntries))
            .FirstOrDefault(directory =>
                File.Exists(Path.Combine(directory, "initdb")) && File.Exists(Path.Combine(directory, "postgres"))
            );
    }

    /// <summary>Returns true if the server's library directory contains the extension.</summary>
    internal static bool HasExtension(string binDirectory, string name)
    {
        var root = Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(binDirectory)) ?? "/";
        string[] candidates = ["lib", "lib/postgresql", "lib64", "lib64/pgsql"];
        return candidates.Any(candidate => File.Exists(Path.Combine(root, candidate, name + ".so")));
    }

    /// <summary>Returns the full path of the first match on the PATH, or null.</summary>
    public static string? FindOnPath(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(':', StringSplitOptions.RemoveEmptyEntries)
            .Select(directory => Path.Combine(directory, program))
            .FirstOrDefault(File.Exists);

    private static double ParseVersion(string directory) =>
        double.TryParse(Path.GetFileName(directory), NumberStyles.Float, CultureInfo.InvariantCulture, out var version)
            ? version
            : -1;
}
