using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Dcp.Workload.Database;

namespace Dcp.SystemTests.Support;

/// <summary>Runs a program to its end, with a time limit, and captures its output.</summary>
public static partial class Tool
{
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(2);

    /// <param name="timeout">Time after which the program and its children are killed and the test fails; two minutes
    /// by default.</param>
    /// <param name="environment">Added to this process' own.</param>
    public static async Task<ToolResult> RunAsync(
        string program,
        IEnumerable<string> arguments,
        TimeSpan? timeout = null,
        string input = "",
        IReadOnlyDictionary<string, string>? environment = null
    )
    {
        Prerequisites.RequireProgram(program);
        ProcessStartInfo info = new(program, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in environment ?? new Dictionary<string, string>())
            info.Environment[name] = value;

        var command = $"{program} {string.Join(' ', info.ArgumentList)}";
        using var process = Process.Start(info) ?? throw new InvalidOperationException($"Could not start {command}");
        var outputTask = process.StandardOutput.ReadToEndAsync();
        var errorTask = process.StandardError.ReadToEndAsync();
        await WriteInputAsync(process, input);

        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(
            TestContext.Current.CancellationToken
        );
        timeoutSource.CancelAfter(timeout ?? DefaultTimeout);
        try
        {
            await process.WaitForExitAsync(timeoutSource.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync(CancellationToken.None);
            Assert.Fail(
                $"{command} did not end within its {timeout ?? DefaultTimeout}.\n{await errorTask}\n{await outputTask}"
            );
        }

        return new ToolResult(command, process.ExitCode, await outputTask, await errorTask);
    }

    /// <summary>
    /// <c>psql</c> without its start file: unaligned rows, columns separated by <c>|</c>, no headings; stops at the
    /// first error.
    /// </summary>
    /// <param name="conninfo">A conninfo string or URI.</param>
    public static Task<ToolResult> PsqlAsync(
        string conninfo,
        string sql,
        TimeSpan? timeout = null,
        string password = ""
    ) =>
        RunAsync(
            "psql",
            [
                "--no-psqlrc",
                "--no-password",
                "--quiet",
                "--tuples-only",
                "--no-align",
                "--set=ON_ERROR_STOP=1",
                conninfo,
            ],
            timeout,
            sql,
            new Dictionary<string, string> { ["PGPASSWORD"] = password, ["PGCONNECT_TIMEOUT"] = "60" }
        );

    /// <summary>
    /// <c>pgbench</c> of the server's version, with the arguments as given (<c>-h</c>, <c>-p</c> and all).
    /// </summary>
    public static Task<ToolResult> PgbenchAsync(
        IEnumerable<string> arguments,
        TimeSpan? timeout = null,
        string password = ""
    ) =>
        RunAsync(
            Path.Combine(PostgresPrograms.FindDirectory(), "pgbench"),
            arguments,
            timeout,
            environment: new Dictionary<string, string> { ["PGPASSWORD"] = password }
        );

    /// <summary>Transactions that a <c>pgbench</c> run did, from its report.</summary>
    public static long ParsePgbenchTransactionCount(ToolResult result)
    {
        var match = TransactionsRegex().Match(result.Output);
        Assert.True(match.Success, $"No count of transactions in:\n{result.Output}\n{result.Error}");
        return long.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture);
    }

    private static async Task WriteInputAsync(Process process, string input)
    {
        try
        {
            await process.StandardInput.WriteAsync(input);
            process.StandardInput.Close();
        }
        catch (IOException)
        {
            // The program exited without reading its input. Its exit code shows why.
        }
    }

    [GeneratedRegex(@"number of transactions actually processed: (\d+)")]
    private static partial Regex TransactionsRegex();
}
