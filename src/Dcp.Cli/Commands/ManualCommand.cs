using System.CommandLine;
using Dcp.Cli.Manual;

namespace Dcp.Cli.Commands;

/// <summary>
/// <c>dcp manual PAGE</c>, hidden: writes a manual page from the program's own descriptions, for packages.
/// </summary>
internal static class ManualCommand
{
    internal static Command Create()
    {
        Argument<string> page = new("page") { Description = "dcp or dcp.ini" };
        page.AcceptOnlyFromAmong(ProgramPage.Name, ConfigurationPage.Name);
        Command command = new("manual", "Print a man page: dcp manual dcp.ini | man -l -") { page };
        command.Hidden = true;
        command.SetAction(parsed =>
        {
            var text =
                parsed.GetRequiredValue(page) == ProgramPage.Name
                    ? ProgramPage.Render((RootCommand)parsed.RootCommandResult.Command)
                    : ConfigurationPage.Render();
            parsed.InvocationConfiguration.Output.Write(text);
            return ExitCode.Success;
        });
        return command;
    }
}
