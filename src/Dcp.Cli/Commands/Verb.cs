using System.CommandLine;
using System.Data.Common;
using System.Net.Sockets;
using Dcp.Cli.Admin;
using Dcp.Client;
using Dcp.Cluster;
using Dcp.Terminal;

namespace Dcp.Cli.Commands;

/// <summary>
/// Wraps the action of every verb: handles signals, and turns an expected error into a line on stderr and an exit code.
/// </summary>
internal static class Verb
{
    /// <param name="badInputCode">The exit code for a <see cref="BadInputException"/>.</param>
    /// <param name="interruptedMessage">Printed after an interruption; null to print nothing.</param>
    internal static Command WithAction(
        this Command command,
        Func<ParseResult, Interruption, Task<int>> action,
        int badInputCode = ExitCode.BadInput,
        string? interruptedMessage = "interrupted"
    )
    {
        command.SetAction(
            async (parsed, _) =>
            {
                var errorWriter = parsed.InvocationConfiguration.Error;
                using Interruption interruption = new();
                try
                {
                    return await action(parsed, interruption);
                }
                catch (OperationCanceledException) when (interruption.IsInterrupted)
                {
                    return interruptedMessage is null
                        ? interruption.ExitCode
                        : await ReportErrorAsync(errorWriter, interruptedMessage, interruption.ExitCode);
                }
                catch (Exception e) when (GetExitCode(e, badInputCode) is { } code)
                {
                    var detail = (e as ServerErrorException)?.Detail is { } serverDetail ? $"\n{serverDetail}" : "";
                    return await ReportErrorAsync(errorWriter, e.Message + detail, code);
                }
            }
        );
        return command;
    }

    internal static async Task<int> ReportErrorAsync(TextWriter errorWriter, string message, int code)
    {
        await errorWriter.WriteLineAsync($"dcp: {ResultFormatter.Sanitize(message, keepLineBreaks: true)}");
        return code;
    }

    /// <summary>Returns the exit code for an expected error; null for a bug.</summary>
    private static int? GetExitCode(Exception error, int badInputCode) =>
        error switch
        {
            BadInputException => badInputCode,
            ClusterInputException or InvalidDataException or ServerErrorException => ExitCode.BadInput,
            ExternalFailureException or ClusterException or UnauthorizedAccessException => ExitCode.ExternalFailure,
            DbException or SocketException or IOException or TimeoutException => ExitCode.ExternalFailure,
            _ => null,
        };
}
