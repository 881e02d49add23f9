using System.CommandLine;
using Dcp.Cli.Admin;
using Dcp.Cli.Top;
using Dcp.Terminal;

namespace Dcp.Cli.Commands;

/// <summary>
/// <c>dcp top CONNINFO|--config FILE</c>: shows pools, latencies, frontends, targets and nodes of a running dcp in a
/// terminal. q quits.
/// </summary>
internal static class TopCommand
{
    internal static Command Create()
    {
        ConsoleOptions consoleOptions = new("dcp top");
        Option<double> intervalOption = new("--interval", "-i")
        {
            Description = "Refresh interval in seconds.",
            DefaultValueFactory = _ => 1,
        };
        intervalOption.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<double>() is not (>= 0.1 and <= 3600))
                result.AddError("--interval must be between 0.1 and 3600 seconds.");
        });
        Option<bool> onceOption = new("--once") { Description = "Print a snapshot of one interval and exit." };
        Command command = new(
            "top",
            "Monitor a running dcp. The password comes from CONNINFO, PGPASSWORD, or PGPASSFILE (~/.pgpass)."
        )
        {
            consoleOptions.Arguments,
            consoleOptions.ConfigOption,
            consoleOptions.UserOption,
            intervalOption,
            onceOption,
        };
        return command.WithAction(
            async (parsed, interruption) =>
            {
                var output = parsed.InvocationConfiguration.Output;
                var settings = await consoleOptions.ReadAloneAsync(parsed, interruption.Token);
                var isOnce = parsed.GetValue(onceOption);
                if (!isOnce && Console.IsOutputRedirected)
                    throw new BadInputException("stdout is not a terminal; use --once to print a snapshot");
                using TopReader reader = new(settings, TimeProvider.System);
                TopProgram program = new(
                    reader,
                    TimeSpan.FromSeconds(parsed.GetValue(intervalOption)),
                    TimeProvider.System
                );
                try
                {
                    await (
                        isOnce
                            ? program.RunOnceAsync(output, interruption.Token)
                            : program.RunAsync(output, interruption.Token)
                    );
                }
                catch (IOException e)
                {
                    throw new ExternalFailureException(
                        $"lost the connection to {settings.DisplayName}: {e.Message}",
                        e
                    );
                }

                return ExitCode.Success;
            },
            badInputCode: ExitCode.BadUsage,
            interruptedMessage: null
        );
    }
}
