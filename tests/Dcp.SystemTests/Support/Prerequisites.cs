using System.Collections.Concurrent;

namespace Dcp.SystemTests.Support;

/// <summary>Skips a test whose program is missing. In CI, the test fails instead.</summary>
internal static class Prerequisites
{
    private static readonly Package[] s_packages =
    [
        .. from line in File.ReadLines(Path.Combine(AppContext.BaseDirectory, "debian-packages"))
        where !line.StartsWith('#')
        let columns = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
        select new Package(columns[0], columns[2], columns[3..]),
    ];

    private static readonly ConcurrentDictionary<string, bool> s_isInstalled = new();

    /// <param name="names">Names in <c>tests/debian-packages</c>.</param>
    public static void RequirePackages(params IEnumerable<string> names)
    {
        foreach (var name in names)
            Require(IsInstalled(name), name, "sudo tests/install debian");
    }

    /// <summary>Requires the packages that <c>tests/debian-packages</c> lists for a program, if any.</summary>
    public static void RequireProgram(string path) =>
        RequirePackages(
            from package in s_packages
            where package.Programs.Contains(Path.GetFileName(path))
            select package.Name
        );

    /// <summary>Requires a file from conda-forge or npm.</summary>
    public static void RequireDownload(string name, string path) =>
        Require(Path.Exists(path), name, "tests/install local");

    public static bool IsInstalled(string name) =>
        s_isInstalled.GetOrAdd(name, _ => HasMatch(s_packages.Single(package => package.Name == name).FilePattern));

    private static void Require(bool isPresent, string name, string command)
    {
        if (isPresent)
            return;
        var message = $"{name} is missing: run {command}";
        Assert.SkipWhen(string.IsNullOrEmpty(Environment.GetEnvironmentVariable("CI")), message);
        Assert.Fail(message);
    }

    private static bool HasMatch(string pattern)
    {
        IEnumerable<string> paths = ["/"];
        foreach (var part in pattern.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            paths = paths
                .Where(Directory.Exists)
                .SelectMany(directory =>
                    Directory.EnumerateFileSystemEntries(directory, part, new EnumerationOptions())
                );
        }

        return paths.Any();
    }

    private sealed record Package(string Name, string FilePattern, string[] Programs);
}
