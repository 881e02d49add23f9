using System.CommandLine;
using System.CommandLine.Help;

namespace Dcp.Cli.Manual;

/// <summary><c>dcp(1)</c>: all commands with the text of their <c>--help</c>.</summary>
internal static class ProgramPage
{
    internal const string Name = "dcp";

    internal static string Render(RootCommand root)
    {
        ManPageWriter page = new(Name, 1, "distributed connection pooler for PostgreSQL and CockroachDB");
        page.AddSection("SYNOPSIS");
        page.AddParagraph("`dcp serve` FILE");
        page.AddParagraph("`dcp check` FILE");
        page.AddParagraph("`dcp` COMMAND [ARGUMENTS] [OPTIONS]");
        page.AddSection("DESCRIPTION");
        page.AddParagraph(
            "dcp is a connection pooler that serves thousands of clients over a few dozen server connections. "
                + "It supports PgBouncer's configuration and admin console, balances load across database hosts, "
                + "and fails over a virtual IP address between its own nodes."
        );
        page.AddParagraph("When invoked as `pgbouncer` through a link or a copy, it accepts PgBouncer's options.");
        page.AddSection("COMMANDS");
        foreach (var command in root.Subcommands.Where(command => !command.Hidden))
            AddCommand(page, command, Name);
        page.AddSection("EXIT STATUS");
        page.AddEntry("0", "Success, or a requested shutdown.");
        page.AddEntry("1", "Invalid input or configuration.");
        page.AddEntry("2", "Invalid command line.");
        page.AddEntry("3", "External failure (database, address, file or privilege).");
        page.AddEntry("4", "A check or drill found a violation, or a cluster has a problem.");
        page.AddSection("SEE ALSO");
        page.AddParagraph(
            "`dcp.ini`(5). `dcp help manual` lists the pages of the manual, and `dcp help` PAGE shows one."
        );
        return page.ToString();
    }

    private static void AddCommand(ManPageWriter page, Command command, string prefix)
    {
        var name = $"{prefix} {command.Name}";
        var subcommands = command.Subcommands.Where(sub => !sub.Hidden).ToArray();
        page.AddHeading(
            string.Join(
                ' ',
                command
                    .Arguments.Where(argument => !argument.Hidden)
                    .Select(argument => argument.Name.ToUpperInvariant())
                    .Prepend(name)
            )
        );
        page.AddParagraph(command.Description ?? "");
        foreach (var argument in command.Arguments.Where(argument => !argument.Hidden))
            page.AddEntry(argument.Name.ToUpperInvariant(), argument.Description ?? "");
        foreach (var option in command.Options.Where(option => !option.Hidden && option is not HelpOption))
            page.AddEntry(FormatOption(option), option.Description ?? "");
        foreach (var sub in subcommands)
            AddCommand(page, sub, name);
    }

    private static string FormatOption(Option option)
    {
        var names = string.Join(", ", option.Aliases.Order(StringComparer.Ordinal).Append(option.Name));
        return option.Arity.MaximumNumberOfValues == 0 || option.ValueType == typeof(bool)
            ? names
            : $"{names} {(option.HelpName ?? option.Name.TrimStart('-')).ToUpperInvariant()}";
    }
}
