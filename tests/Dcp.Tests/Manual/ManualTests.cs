using Dcp.Cli.Commands;
using Dcp.Cli.Manual;
using Dcp.Server.Config.Schema;
using Dcp.Tools;

namespace Dcp.Tests.Manual;

public sealed class ManualTests
{
    private static readonly string s_programPage = ProgramPage.Render(DcpCommand.Create(ToolCommands.Create()));
    private static readonly string s_configurationPage = ConfigurationPage.Render();

    [Fact]
    public void Every_command_is_in_the_manual_and_none_that_is_hidden()
    {
        var commands = DcpCommand.Create(ToolCommands.Create()).Subcommands;

        Assert.All(commands, command =>
            Assert.Equal(!command.Hidden, s_programPage.Contains($".SS \"dcp {command.Name}", StringComparison.Ordinal))
        );
    }

    [Fact]
    public void Every_setting_is_in_the_manual() =>
        Assert.All(SettingsTable.All, setting => Assert.Contains($"\n.B \"{setting.Name}\"\n", s_configurationPage));

    /// <summary>A line that begins with a dot is a roff request, and man drops those that it does not know.</summary>
    [Fact]
    public void No_text_line_is_mistaken_for_a_roff_request()
    {
        string[] knownRequests = [".TH", ".SH", ".SS", ".PP", ".TP", ".B", ".nf", ".fi", ".RS", ".RE"];

        Assert.All($"{s_programPage}{s_configurationPage}".Split('\n').Where(line => line is ['.' or '\'', ..]), line =>
            Assert.Contains(line.Split(' ')[0], knownRequests)
        );
    }

    [Fact]
    public void Characters_with_a_meaning_for_man_are_escaped()
    {
        ManPageWriter page = new("a", 1, "b");
        page.AddParagraph(".conf with `--option` and C:\\x");
        page.AddEntry("\"quoted\"", "'single'");

        Assert.EndsWith(
            ".PP\n\\&.conf with \\fB\\-\\-option\\fP and C:\\ex\n.TP\n.B \"\\(dqquoted\\(dq\"\n\\&'single'\n",
            page.ToString()
        );
    }
}
