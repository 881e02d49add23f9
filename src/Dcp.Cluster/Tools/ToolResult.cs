namespace Dcp.Cluster.Tools;

/// <summary>
/// The result of an external program. <paramref name="Code"/> is -1 if it was killed because its time was over.
/// </summary>
internal sealed record ToolResult(int Code, string Output, string Error)
{
    internal const int TimedOut = -1;

    internal bool Ok => Code == 0;

    /// <summary>The last line that it wrote to stderr, or to stdout, or else its exit code.</summary>
    internal string Complaint => Code == TimedOut ? "timed out" : Last(Error) ?? Last(Output) ?? $"exit code {Code}";

    private static string? Last(string text) =>
        text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).LastOrDefault();
}
