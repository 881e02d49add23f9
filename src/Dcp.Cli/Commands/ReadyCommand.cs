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
    internal const string Name = "ready";

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(3);

    internal static Command Create(EnvironmentVariables variables)
    {
        Command command = new(
            Name,
            "Check whether the local dcp accepts logins. Use this as a container health check."
        );
        SourceArgument source = new("FILE", variables);
        source.AddTo(command, isRequired: false);
        return command.WithAction(
            async (parsed, _) =>
            {
                var streams = parsed.InvocationConfiguration;
                var local = source.Find(parsed) is { } named
                    ? LocalPooler.Load(named, streams.Error)
                    : LocalPooler.Find(variables, streams.Error);
                var settings = local
                    .WithoutMissingSocket()
                    .GetConsole(user: null)
                    .ToQuerySettings(HealthProbe.ApplicationName);
                var (result, reason) = await Ping.ProbeAsync(settings, s_timeout);
                if (result != Ping.Status.Accepting)
                    return await Verb.ReportErrorAsync(
                        streams.Error,
                        $"{settings.DisplayName}: {reason}",
                        ExitCode.BadInput
                    );
                await streams.Output.WriteLineAsync("ready");
                return ExitCode.Success;
            }
        );
    }
}
