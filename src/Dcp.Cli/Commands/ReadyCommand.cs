using System.CommandLine;
using Dcp.Cli.Admin;
using Dcp.Client;
using Dcp.Server.Config;
using Dcp.Server.Session;

namespace Dcp.Cli.Commands;

/// <summary>
/// <c>dcp ready</c>: the health check of the image. Exit code 0 if the dcp of this configuration accepts logins,
/// otherwise 1, as container engines expect.
/// </summary>
internal static class ReadyCommand
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(3);

    internal static Command Create(EnvironmentVariables variables)
    {
        Command command = new(
            "ready",
            "Check whether the local dcp accepts logins. Use this as a container health check."
        );
        SourceArgument source = new("FILE", variables);
        source.AddTo(command);
        return command.Runs(
            async (parsed, _) =>
            {
                var settings = ConsoleOptions.AddressOf(source.Read(parsed), HealthProbe.Name);
                var (answer, reason) = await Ping.AskAsync(settings, s_limit);
                var console = parsed.InvocationConfiguration;
                if (answer != Ping.Answer.Accepting)
                    return await Verb.ComplainAsync(console.Error, $"{settings.Shown}: {reason}", ExitCode.BadInput);
                await console.Output.WriteLineAsync("ready");
                return ExitCode.Done;
            }
        );
    }
}
