using System.CommandLine;
using System.Runtime.InteropServices;

namespace Dcp.Cli;

/// <summary>
/// Runs dcp-tools for the verbs that this program lacks. The package <c>dcp</c> contains a program without the
/// verbs for tests and benchmarks, so that none of their code runs in front of a database. The package <c>dcp-tools</c>
/// has the complete program.
/// </summary>
internal static partial class ToolsProgram
{
    private const string Package = "dcp-tools";

    /// <summary>The path of dcp-tools, relative to the directory of this program.</summary>
    private const string RelativePath = "../libexec/dcp/dcp-tools";

    private static readonly string[] s_verbs = ["bench", "demo", "lab", "report", "workload"];

    /// <summary>Creates placeholder commands that point to the dcp-tools package.</summary>
    internal static Command[] CreatePlaceholders() =>
        [.. s_verbs.Select(name => new Command(name, $"Requires the {Package} package."))];

    /// <summary>The dcp-tools verb with which the arguments begin; null if there is none.</summary>
    internal static string? FindVerb(ReadOnlySpan<string> args)
    {
        if (args is ["help", ..])
            args = args[1..];
        return args.Length > 0 && Array.IndexOf(s_verbs, args[0]) >= 0 ? args[0] : null;
    }

    /// <summary>The arguments ask for the list of all verbs, which only dcp-tools can describe in full.</summary>
    internal static bool IsGeneralHelp(ReadOnlySpan<string> args) => args is [] or ["help" or "--help" or "-h" or "-?"];

    /// <summary>Replaces this process with the complete program. Returns only if that is not installed.</summary>
    internal static void Exec(string[] args)
    {
        var program = Path.GetFullPath(Path.Combine(AppContext.BaseDirectory, RelativePath));
        if (File.Exists(program))
            _ = ExecV(program, ["dcp", .. args, null]);
    }

    /// <summary>Runs a verb of the complete program. Returns only if that is not installed.</summary>
    internal static int Run(string verb, string[] args, TextWriter errorWriter)
    {
        Exec(args);
        errorWriter.WriteLine($"dcp: 'dcp {verb}' requires the {Package} package, which is not installed");
        return ExitCode.ExternalFailure;
    }

    [LibraryImport("libc", EntryPoint = "execv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int ExecV(string program, string?[] argv);
}
