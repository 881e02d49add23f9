using System.CommandLine;
using Dcp.Cluster.Agents;

namespace Dcp.Cli.Commands;

/// <summary>
/// <c>dcp ocf AGENT ACTION</c>, hidden: runs dcp as Pacemaker's resource agent. The scripts in resource.d call it.
/// <c>dcp ocf scripts DIRECTORY</c> writes these scripts, for packages.
/// </summary>
internal static class OcfCommand
{
    private const string ScriptsVerb = "scripts";

    internal static Command Create()
    {
        Argument<string> agent = new("agent") { Description = "pooler or vip" };
        Argument<string> action = new("action")
        {
            Description = "start, stop, monitor, reload, meta-data or validate-all",
        };
        Command command = new("ocf", "Run a Pacemaker resource agent, with parameters from the environment.")
        {
            agent,
            action,
        };
        command.Hidden = true;
        command.SetAction(
            (parsed, _) =>
            {
                if (parsed.GetRequiredValue(agent) != ScriptsVerb)
                    return AgentProgram.RunAsync(
                        parsed.GetRequiredValue(agent),
                        parsed.GetRequiredValue(action),
                        new AgentContext(Environment.GetEnvironmentVariable, Console.Out, Console.Error),
                        TimeProvider.System
                    );
                AgentScripts.Write(parsed.GetRequiredValue(action));
                return Task.FromResult(ExitCode.Success);
            }
        );
        return command;
    }
}
