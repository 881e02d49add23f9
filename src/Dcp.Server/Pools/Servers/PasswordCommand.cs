using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;
using Dcp.Server.Config.Secrets;

namespace Dcp.Server.Pools;

/// <summary>
/// Runs a program that prints a password, and gives up on it after a time. Any thread; blocks none for longer than a
/// program takes to start.
/// </summary>
internal static partial class PasswordCommand
{
    /// <summary>Bytes of a complaint that are read; the rest is dropped.</summary>
    private const int LongestComplaint = 1000;

    /// <summary>Length from which a piece of the output is hidden in a complaint.</summary>
    private const int ShortestPiece = 4;

    private const string Hidden = "***";

    /// <param name="words">The program and its arguments.</param>
    internal static async Task<PasswordAnswer> RunAsync(IReadOnlyList<string> words, TimeSpan limit)
    {
        var name = Path.GetFileName(words[0]);
        ProcessStartInfo info = new(words[0], words.Skip(1))
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        try
        {
            using var process = Process.Start(info)!;
            using CancellationTokenSource late = new(limit);
            try
            {
                process.StandardInput.Close();
                var output = ReadAsync(process.StandardOutput.BaseStream, UserList.LongestSecret + 2, late.Token);
                var complaint = ReadAsync(process.StandardError.BaseStream, LongestComplaint, late.Token);
                await process.WaitForExitAsync(late.Token).ConfigureAwait(false);
                return Judge(
                    name,
                    process.ExitCode,
                    await output.ConfigureAwait(false),
                    await complaint.ConfigureAwait(false)
                );
            }
            catch (OperationCanceledException)
            {
                process.Kill(entireProcessTree: true);
                return PasswordAnswer.Failed(
                    $"{name} took longer than {limit.TotalSeconds:0.###} s (password_timeout)"
                );
            }
        }
        catch (Win32Exception exception)
        {
            return PasswordAnswer.Failed($"{name} could not be started", exception.Message);
        }
    }

    /// <summary>Reads to the end, so that the program never waits, and keeps the beginning.</summary>
    private static async Task<string> ReadAsync(Stream stream, int most, CancellationToken cancellation)
    {
        var kept = new byte[most];
        var dropped = new byte[1024];
        var length = 0;
        while (true)
        {
            var isKept = length < most;
            var count = await stream
                .ReadAsync(isKept ? kept.AsMemory(length) : dropped, cancellation)
                .ConfigureAwait(false);
            if (count == 0)
                return Encoding.UTF8.GetString(kept, 0, length);
            if (isKept)
                length += count;
        }
    }

    private static PasswordAnswer Judge(string name, int status, string output, string complaint)
    {
        var password = output.TrimEnd('\n', '\r');
        var said = ForLog(complaint, output);
        if (status != 0)
            return PasswordAnswer.Failed($"{name} exited with status {status}", said);
        if (password.Length == 0)
            return PasswordAnswer.Failed($"{name} printed nothing", said);
        if (password.AsSpan().ContainsAny('\n', '\r', '\0'))
            return PasswordAnswer.Failed($"{name} printed more than one line", said);
        return Encoding.UTF8.GetByteCount(password) > UserList.LongestSecret
            ? PasswordAnswer.Failed($"{name} printed more than {UserList.LongestSecret} bytes", said)
            : new PasswordAnswer(password);
    }

    /// <summary>
    /// The first line of a complaint, without anything that may be a password. Any part of the output may be one, and
    /// the complaint may have it quoted or cut off.
    /// </summary>
    private static string ForLog(string complaint, string output)
    {
        var lines = complaint.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        // A trace (sh -x) has the values of variables, also those that were never printed.
        if (lines.Any(line => line.StartsWith('+')))
            return "standard error omitted: it is a shell trace, which may contain passwords";
        var line = lines.FirstOrDefault() ?? "";
        var text = line.ToCharArray();
        for (var i = 0; i + ShortestPiece <= line.Length; i++)
        {
            if (output.AsSpan().Contains(line.AsSpan(i, ShortestPiece), StringComparison.Ordinal))
                text.AsSpan(i, ShortestPiece).Clear();
        }

        line = new string(text);
        foreach (var word in output.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
        {
            if (word.Length < ShortestPiece)
                line = line.Replace(word, "\0", StringComparison.Ordinal);
        }

        return Suspect().Replace(line, Hidden);
    }

    /// <summary>Cleared characters, and long words with a digit, which look like tokens.</summary>
    [GeneratedRegex(@"\x00+|(?=[\w+%-]*[0-9])[\w+%-]{20,}")]
    private static partial Regex Suspect();
}
