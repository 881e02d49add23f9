using System.CommandLine;
using System.Data.Common;
using System.Net.Sockets;
using Dcp.Cli.Admin;
using Dcp.Client;
using Dcp.Cluster;
using Dcp.Terminal;

namespace Dcp.Cli.Commands;

/// <summary>The common part of all verbs: an interruption, and one line on stderr and an exit code for an expected
/// error.</summary>
internal static class Verb
{
    /// <param name="wrongInput">The exit code if the words of the command line are of the wrong kind.</param>
    /// <param name="interrupted">Said after an interruption; null for nothing.</param>
    internal static Command Runs(
        this Command command,
        Func<ParseResult, Interruption, Task<int>> act,
        int wrongInput = ExitCode.BadInput,
        string? interrupted = "interrupted"
    )
    {
        command.SetAction(
            async (parsed, _) =>
            {
                var error = parsed.InvocationConfiguration.Error;
                using Interruption interruption = new();
                try
                {
                    return await act(parsed, interruption);
                }
                catch (OperationCanceledException) when (interruption.Happened)
                {
                    return interrupted is null
                        ? interruption.ExitCode
                        : await ComplainAsync(error, interrupted, interruption.ExitCode);
                }
                catch (Exception e) when (CodeOf(e, wrongInput) is { } code)
                {
                    var detail = (e as ServerErrorException)?.Detail is { } more ? $"\n{more}" : "";
                    return await ComplainAsync(error, e.Message + detail, code);
                }
            }
        );
        return command;
    }

    internal static async Task<int> ComplainAsync(TextWriter error, string message, int code)
    {
        await error.WriteLineAsync($"dcp: {AnswerText.Printable(message, keepLines: true)}");
        return code;
    }

    /// <summary>Null for an error of this program.</summary>
    private static int? CodeOf(Exception error, int wrongInput) =>
        error switch
        {
            BadInputException => wrongInput,
            ClusterInputException or InvalidDataException or ServerErrorException => ExitCode.BadInput,
            OutsideFailedException or ClusterException or UnauthorizedAccessException => ExitCode.OutsideFailed,
            DbException or SocketException or IOException or TimeoutException => ExitCode.OutsideFailed,
            _ => null,
        };
}
