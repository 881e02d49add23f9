using System.Reflection;
using Dcp.Workload.Database;

namespace Dcp.Bench;

/// <summary>Launches another instance of this executable, as the user that runs the databases.</summary>
internal static class DcpExecutable
{
    /// <summary>Placeholder for this executable in a <see cref="BenchProgram"/> command.</summary>
    internal const string Placeholder = "{dcp}";

    /// <summary>Names another executable to measure, such as the packaged one, which has no tools.</summary>
    private const string PathVariable = "DCP_BENCH_BINARY";

    internal static string Version { get; } =
        $"dcp {typeof(DcpExecutable).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion}";

    /// <param name="files">The configuration file first, then any other files.</param>
    internal static BenchProgram CreateServeProgram(params (string Name, string Text)[] files) =>
        new("dcp", Version, [Placeholder, "serve", $"{{directory}}/{files[0].Name}"], files);

    /// <param name="scratchDirectory">
    /// Receives a copy of the executable if the database's user cannot access the original, for example in root's home
    /// directory.
    /// </param>
    public static IReadOnlyList<string> GetCommand(string scratchDirectory)
    {
        var program = Environment.GetEnvironmentVariable(PathVariable)
            ?? Environment.ProcessPath
            ?? throw new BenchException("could not find the dcp executable");
        if (!IsAccessible(program))
            program = Copy(program, scratchDirectory);

        // When started as 'dotnet dcp.dll', the executable is dotnet.
        return Path.GetFileNameWithoutExtension(program) == "dotnet"
            ? [program, Path.Combine(AppContext.BaseDirectory, "dcp.dll")]
            : [program];
    }

    private static bool IsAccessible(string program)
    {
        if (UnixAccount.ForDatabase() is null || OperatingSystem.IsWindows())
            return true;
        for (var directory = new FileInfo(program).Directory; directory is not null; directory = directory.Parent)
        {
            if (!directory.UnixFileMode.HasFlag(UnixFileMode.OtherExecute))
                return false;
        }

        return true;
    }

    private static string Copy(string program, string scratchDirectory)
    {
        foreach (var file in Directory.GetFiles(Path.GetDirectoryName(program)!).Where(IsNeededAtRunTime))
            File.Copy(file, Path.Combine(scratchDirectory, Path.GetFileName(file)));
        return Path.Combine(scratchDirectory, Path.GetFileName(program));
    }

    private static bool IsNeededAtRunTime(string file) => Path.GetExtension(file) is not (".dbg" or ".pdb");
}
