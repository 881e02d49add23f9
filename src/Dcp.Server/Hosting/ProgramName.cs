using Dcp.Server.Config;

namespace Dcp.Server.Hosting;

/// <summary>
/// The name with which this process was called, from its file or a link to it. A program called <c>pgbouncer</c> has
/// PgBouncer's command line and console.
/// </summary>
internal static class ProgramName
{
    private const string CommandLinePath = "/proc/self/cmdline";

    /// <summary>The first word of the command line; empty if the system does not reveal it.</summary>
    private static readonly string s_argv0 = File.Exists(CommandLinePath)
        ? File.ReadAllText(CommandLinePath).Split('\0')[0]
        : "";

    internal static bool IsPgBouncer { get; } = IsInvokedAs(Sections.Pooler);

    /// <summary>The program was called by this name, as a copy or a link.</summary>
    internal static bool IsInvokedAs(string name) => Path.GetFileNameWithoutExtension(s_argv0) == name;

    /// <summary>
    /// The path with which <paramref name="program"/>, this process's own file, was called, so that a process started
    /// with it has the same name. The file itself if that path leads to another one.
    /// </summary>
    internal static string GetInvokedPath(string program) =>
        GetInvokedPath(program, s_argv0, Environment.GetEnvironmentVariable("PATH"));

    internal static string GetInvokedPath(string program, string argv0, string? searchPath)
    {
        var candidates = argv0.Contains('/')
            ? [Path.GetFullPath(argv0)]
            : (searchPath ?? "")
                .Split(':')
                .Where(Path.IsPathRooted)
                .Select(directory => Path.Combine(directory, argv0));
        var realPath = ResolveLinks(program);
        return candidates.FirstOrDefault(candidate =>
            realPath is not null && File.Exists(candidate) && ResolveLinks(candidate) == realPath
        ) ?? program;
    }

    /// <summary>The path with all links resolved, including those of directories; null if it cannot be read.</summary>
    private static string? ResolveLinks(string path)
    {
        try
        {
            using var file = File.OpenHandle(path);
            return File.ResolveLinkTarget(
                $"/proc/self/fd/{file.DangerousGetHandle()}",
                returnFinalTarget: false
            )?.FullName;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
