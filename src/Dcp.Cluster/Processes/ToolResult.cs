namespace Dcp.Cluster.Processes;

/// <summary>
/// The result of an external program. <paramref name="ExitCode"/> is -1 if it was killed because its time was over.
/// </summary>
internal sealed record ToolResult(int ExitCode, string Output, string Error)
{
    internal const int TimeoutExitCode = -1;

    internal bool Ok => ExitCode == 0;

    /// <summary>The last line that it wrote to stderr, or to stdout, or else its exit code.</summary>
    internal string ErrorMessage =>
        ExitCode == TimeoutExitCode ? "timed out" : LastLine(Error) ?? LastLine(Output) ?? $"exit code {ExitCode}";

    private static string? LastLine(string text) =>
        text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).LastOrDefault();
}
