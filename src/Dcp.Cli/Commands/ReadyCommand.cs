using System.CommandLine;
using Dcp.Cli.Admin;
using Dcp.Client;
using Dcp.Server.Config;
using Dcp.Server.Session;
using Dcp.Terminal;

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
                var chosenSource = variables.IsInContainer && !source.IsSpecified(parsed) ? null : source.Find(parsed);
                if (await FindProblemAsync(chosenSource, variables, streams.Error) is { } problem)
                    return await Verb.ReportErrorAsync(streams.Error, problem, ExitCode.BadInput);
                await streams.Output.WriteLineAsync("ready");
                return ExitCode.Success;
            }
        );
    }

    /// <summary>Null if dcp accepts logins.</summary>
    private static async Task<string?> FindProblemAsync(
        ConfigSource? source,
        EnvironmentVariables variables,
        TextWriter warningWriter
    )
    {
        using CancellationTokenSource searchTimeout = new(s_timeout);
        string? lastAddress = null;
        try
        {
            var login = GetLogin(
                source is null
                    ? await new LocalPoolerSearch(GetLogin, warningWriter).FindAsync(variables, searchTimeout.Token)
                    : LocalPooler.Load(source, warningWriter)
            );
            var (result, reason) = await Ping.ProbeAsync(login, s_timeout);
            return result == Ping.Status.Accepting ? null : $"{login.DisplayName}: {reason}";
        }
        catch (ExternalFailureException e)
        {
            return e.Message;
        }
        catch (OperationCanceledException)
        {
            return $"{lastAddress}: no response within {s_timeout.TotalSeconds} s";
        }

        SimpleQuerySettings GetLogin(LocalPooler pooler)
        {
            var console = pooler.WithoutMissingSocket().GetConsole(user: null);
            var settings = console.ToQuerySettings(HealthProbe.ApplicationName);
            lastAddress = settings.DisplayName;
            return settings;
        }
    }
}
