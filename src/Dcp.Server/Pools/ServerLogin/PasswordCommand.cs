using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;
using Dcp.Net;
using Dcp.Server.Config.Secrets;

namespace Dcp.Server.Pools;

/// <summary>
/// Runs a program that prints a password, and gives up on it after a time. Any thread; blocks only while the program
/// starts.
/// </summary>
internal static partial class PasswordCommand
{
    /// <summary>Bytes of standard error that are read; the rest is dropped.</summary>
    private const int MaxStderrBytes = 1000;

    /// <summary>Minimum length of a substring of standard output that is redacted from standard error.</summary>
    private const int MinRedactedLength = 4;

    private const string Redacted = "***";

    /// <param name="command">The program and its arguments.</param>
    internal static async Task<PasswordResult> RunAsync(IReadOnlyList<string> command, TimeSpan timeout)
    {
        var programName = Path.GetFileName(command[0]);
        ProcessStartInfo startInfo = new(command[0], command.Skip(1))
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        try
        {
            using var process = ChildProcesses.Start(startInfo);
            using CancellationTokenSource timeoutSource = new(timeout);
            try
            {
                process.StandardInput.Close();
                var stdoutTask = ReadAsync(
                    process.StandardOutput.BaseStream,
                    UserList.MaxSecretLength + 2,
                    timeoutSource.Token
                );
                var stderrTask = ReadAsync(process.StandardError.BaseStream, MaxStderrBytes, timeoutSource.Token);
                await process.WaitForExitAsync(timeoutSource.Token).ConfigureAwait(false);
                return ToResult(
                    programName,
                    process.ExitCode,
                    await stdoutTask.ConfigureAwait(false),
                    await stderrTask.ConfigureAwait(false)
                );
            }
            catch (OperationCanceledException)
            {
                process.Kill(entireProcessTree: true);
                return PasswordResult.Failed(
                    $"{programName} took longer than {timeout.TotalSeconds:0.###} s (password_timeout)"
                );
            }
        }
        catch (Win32Exception exception)
        {
            return PasswordResult.Failed($"{programName} could not be started", exception.Message);
        }
    }

    /// <summary>Reads to the end, so that the program never waits, and keeps the beginning.</summary>
    private static async Task<string> ReadAsync(Stream stream, int maxBytes, CancellationToken cancellation)
    {
        var buffer = new byte[maxBytes];
        var discardBuffer = new byte[1024];
        var length = 0;
        while (true)
        {
            var hasSpace = length < maxBytes;
            var count = await stream
                .ReadAsync(hasSpace ? buffer.AsMemory(length) : discardBuffer, cancellation)
                .ConfigureAwait(false);
            if (count == 0)
                return Encoding.UTF8.GetString(buffer, 0, length);
            if (hasSpace)
                length += count;
        }
    }

    private static PasswordResult ToResult(string programName, int exitCode, string output, string stderr)
    {
        var password = output.TrimEnd('\n', '\r');
        var detail = RedactStderr(stderr, output);
        if (exitCode != 0)
            return PasswordResult.Failed($"{programName} exited with status {exitCode}", detail);
        if (password.Length == 0)
            return PasswordResult.Failed($"{programName} printed nothing", detail);
        if (password.AsSpan().ContainsAny('\n', '\r', '\0'))
            return PasswordResult.Failed($"{programName} printed more than one line", detail);
        return Encoding.UTF8.GetByteCount(password) > UserList.MaxSecretLength
            ? PasswordResult.Failed($"{programName} printed more than {UserList.MaxSecretLength} bytes", detail)
            : new PasswordResult(password);
    }

    /// <summary>
    /// The first line of standard error, without anything that may be a password. Any part of the output may be one,
    /// and standard error may have it quoted or cut off.
    /// </summary>
    private static string RedactStderr(string stderr, string output)
    {
        var lines = stderr.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        // A trace (sh -x) has the values of variables, also those that were never printed.
        if (lines.Any(line => line.StartsWith('+')))
            return "standard error omitted: it is a shell trace, which may contain passwords";
        var line = lines.FirstOrDefault() ?? "";
        var text = line.ToCharArray();
        for (var i = 0; i + MinRedactedLength <= line.Length; i++)
        {
            if (output.AsSpan().Contains(line.AsSpan(i, MinRedactedLength), StringComparison.Ordinal))
                text.AsSpan(i, MinRedactedLength).Clear();
        }

        line = new string(text);
        foreach (var word in output.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
        {
            if (word.Length < MinRedactedLength)
                line = line.Replace(word, "\0", StringComparison.Ordinal);
        }

        return PossibleSecretRegex().Replace(line, Redacted);
    }

    /// <summary>Cleared characters, and long words with a digit, which look like tokens.</summary>
    [GeneratedRegex(@"\x00+|(?=[\w+%-]*[0-9])[\w+%-]{20,}")]
    private static partial Regex PossibleSecretRegex();
}

/// <summary>A password that was asked for, or the reason why there is none.</summary>
/// <param name="Password">Null: there is none.</param>
/// <param name="ClientMessage">The error for clients. It contains no output of the program.</param>
/// <param name="LogMessage">The error for the log, with the first line of the program's standard error.</param>
internal sealed record PasswordResult(string? Password, string ClientMessage = "", string LogMessage = "")
{
    internal static PasswordResult Failed(string problem, string detail = "") =>
        new(null, problem, detail.Length > 0 ? $"{problem}: {detail}" : problem);
}
