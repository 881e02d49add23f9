using System.CommandLine;
using Dcp.Cli.Commands;
using Dcp.Tools;

namespace Dcp.Tests.Admin;

public sealed class GroupedHelpTests
{
    [Fact]
    public void Help_lists_each_command_once_within_100_columns()
    {
        var text = Run("--help");

        Assert.All(text.Split('\n'), line => Assert.InRange(line.Length, 0, 100));
        Assert.StartsWith("  serve ", text.Split("Run a pooler:\n")[1], StringComparison.Ordinal);
        foreach (var command in DcpCommand.Create(ToolCommands.Create()).Subcommands.Where(command => !command.Hidden))
            Assert.Single(text.Split('\n'), line => line.StartsWith($"  {command.Name} ", StringComparison.Ordinal));
        Assert.DoesNotContain("PGPASSWORD", text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_help_of_a_command_has_its_options() =>
        Assert.Contains("PGPASSWORD", Run("admin", "--help"), StringComparison.Ordinal);

    private static string Run(params string[] args)
    {
        using StringWriter output = new() { NewLine = "\n" };
        var root = DcpCommand.Create(ToolCommands.Create());
        GroupedHelp.AddTo(root);
        root.Parse(args).Invoke(new InvocationConfiguration { Output = output });
        return output.ToString();
    }
}
