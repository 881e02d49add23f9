using System.ComponentModel;
using System.Diagnostics;

namespace Dcp.Tests.Conventions;

/// <summary>
/// Files of this repository to which its rules apply: those that git tracks or would track, without build output.
/// </summary>
internal static class Repository
{
    private static readonly string[] s_outputDirectories =
    [
        "bin",
        "obj",
        "artifacts",
        ".git",
        ".vs",
        ".idea",
        "TestResults",
        "out",
    ];

    public static string Root { get; } = FindRoot();

    /// <summary>Paths from the root, with <c>/</c>.</summary>
    public static IReadOnlyList<string> Files { get; } =
    [.. (ListGitFiles() ?? ListAllFiles()).Where(file => File.Exists(GetPath(file))).Order(StringComparer.Ordinal)];

    /// <summary>Projects of the program, without its tests.</summary>
    public static IReadOnlyList<string> Projects { get; } =
    [.. Files.Where(file => IsProgram(file) && file.EndsWith(".csproj", StringComparison.Ordinal))];

    public static IReadOnlyList<SourceFile> Sources { get; } =
    [
        .. Files
            .Where(file => file.EndsWith(".cs", StringComparison.Ordinal))
            .Select(file => new SourceFile(file, Read(file))),
    ];

    /// <summary>The file is part of the program, and not of its tests.</summary>
    public static bool IsProgram(string file) =>
        file.StartsWith("src/", StringComparison.Ordinal) || file.StartsWith("tools/", StringComparison.Ordinal);

    public static string GetPath(string file) => Path.Combine(Root, file);

    public static string Read(string file) => File.ReadAllText(GetPath(file));

    /// <summary>Fails with one line for each breach of a rule.</summary>
    public static void AssertNone(IEnumerable<string> violations)
    {
        var text = string.Join('\n', violations);
        Assert.True(text.Length == 0, text);
    }

    private static string[]? ListGitFiles()
    {
        try
        {
            ProcessStartInfo info = new("git", ["-C", Root, "ls-files", "--cached", "--others", "--exclude-standard"])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            };
            using var git = Process.Start(info);
            var output = git?.StandardOutput.ReadToEnd() ?? "";
            git?.WaitForExit();
            return git?.ExitCode == 0 ? output.Split('\n', StringSplitOptions.RemoveEmptyEntries) : null;
        }
        catch (Win32Exception)
        {
            // No git: a source archive rather than a clone.
            return null;
        }
    }

    private static IEnumerable<string> ListAllFiles() =>
        Directory
            .EnumerateFiles(Root, "*", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(Root, file))
            .Where(file => !file.Split('/').SkipLast(1).Intersect(s_outputDirectories).Any());

    private static string FindRoot()
    {
        for (
            DirectoryInfo? directory = new(AppContext.BaseDirectory);
            directory is not null;
            directory = directory.Parent
        )
        {
            if (File.Exists(Path.Combine(directory.FullName, "Dcp.slnx")))
                return directory.FullName;
        }

        throw new InvalidOperationException($"Dcp.slnx is in no directory above {AppContext.BaseDirectory}.");
    }
}
