using System.CommandLine;
using Dcp.Cli.Admin;
using Dcp.Terminal;

namespace Dcp.Cli.Commands;

/// <summary>
/// <c>dcp advise CONNINFO|--config FILE</c>: reports what the observed traffic of a running dcp needs from transaction
/// pooling. Exit codes as for <c>dcp admin</c>; 1 also means that observe_traffic is off.
/// </summary>
internal static class AdviseCommand
{
    internal static Command Create()
    {
        ConsoleOptions consoleOptions = new("dcp advise");
        Option<bool> jsonOption = new("--json") { Description = "Print the advice as JSON." };
        Command command = new(
            "advise",
            "Report which pool mode and size the observed traffic needs. Requires observe_traffic = 1."
        )
        {
            consoleOptions.Arguments,
            consoleOptions.ConfigOption,
            consoleOptions.UserOption,
            jsonOption,
        };
        return command.WithAction(
            async (parsed, interruption) =>
            {
                var streams = parsed.InvocationConfiguration;
                var settings = await consoleOptions.ReadAloneAsync(parsed, interruption.Token);
                using var client = await ConsoleLogin.ConnectAsync(settings, interruption.Token);
                var applications = await client.QueryAsync("SHOW ADVICE", interruption.Token);
                if (applications.Notices is [var notice, ..])
                    return await Verb.ReportErrorAsync(
                        streams.Error,
                        $"{notice.Message}\n{notice.Detail}",
                        ExitCode.BadInput
                    );

                var state = await client.QueryAsync("SHOW ADVICE_STATE", interruption.Token);
                await streams.Output.WriteAsync(
                    parsed.GetValue(jsonOption)
                        ? ResultFormatter.FormatJsonObject(("applications", applications), ("state", state))
                        : new AdviceReport(TextWidth.GetOutputWidth()).Format(applications, state)
                );
                return ExitCode.Success;
            },
            badInputCode: ExitCode.BadUsage,
            interruptedMessage: null
        );
    }
}
