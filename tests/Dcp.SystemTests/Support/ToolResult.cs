namespace Dcp.SystemTests.Support;

/// <summary>Exit code and output of a program.</summary>
public sealed record ToolResult(string Command, int ExitCode, string Output, string Error)
{
    /// <summary>Fails the test, with the program's output, unless its exit code is 0.</summary>
    public ToolResult EnsureSuccess()
    {
        Assert.True(ExitCode == 0, $"{Command} ended with {ExitCode}.\n{Error}\n{Output}");
        return this;
    }

    /// <summary>Output without the empty lines.</summary>
    public string[] Lines => Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
}
