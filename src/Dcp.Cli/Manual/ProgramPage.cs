using System.CommandLine;
using System.CommandLine.Help;

namespace Dcp.Cli.Manual;

/// <summary><c>dcp(1)</c>: all commands with the text of their <c>--help</c>.</summary>
internal static class ProgramPage
{
    internal const string Name = "dcp";

    internal static string Write(RootCommand root)
    {
        ManPageWriter page = new(Name, 1, "distributed connection pooler for PostgreSQL and CockroachDB");
        page.Section("SYNOPSIS");
        page.Paragraph("`dcp serve` FILE");
        page.Paragraph("`dcp check` FILE");
        page.Paragraph("`dcp` COMMAND [ARGUMENTS] [OPTIONS]");
        page.Section("DESCRIPTION");
        page.Paragraph(
            "dcp is a connection pooler that serves thousands of clients over a few dozen server connections. "
                + "It supports PgBouncer's configuration and admin console, balances load across database hosts, "
                + "and fails over a virtual IP address between its own nodes."
        );
        page.Paragraph("When invoked as `pgbouncer` through a link or a copy, it accepts PgBouncer's options.");
        page.Section("COMMANDS");
        foreach (var command in root.Subcommands.Where(command => !command.Hidden))
            Describe(page, command, Name);
        page.Section("EXIT STATUS");
        page.Entry("0", "Success, or a requested shutdown.");
        page.Entry("1", "Invalid input or configuration.");
        page.Entry("2", "Invalid command line.");
        page.Entry("3", "External failure (database, address, file or privilege).");
        page.Entry("4", "A check or drill found a violation, or a cluster has a problem.");
        page.Section("SEE ALSO");
        page.Paragraph("`dcp.ini`(5). `dcp help manual` lists the pages of the manual, and `dcp help` PAGE shows one.");
        return page.ToString();
    }

    private static void Describe(ManPageWriter page, Command command, string prefix)
    {
        var name = $"{prefix} {command.Name}";
        var subcommands = command.Subcommands.Where(sub => !sub.Hidden).ToArray();
        page.Heading(
            string.Join(
                ' ',
                command
                    .Arguments.Where(argument => !argument.Hidden)
                    .Select(argument => argument.Name.ToUpperInvariant())
                    .Prepend(name)
            )
        );
        page.Paragraph(command.Description ?? "");
        foreach (var argument in command.Arguments.Where(argument => !argument.Hidden))
            page.Entry(argument.Name.ToUpperInvariant(), argument.Description ?? "");
        foreach (var option in command.Options.Where(option => !option.Hidden && option is not HelpOption))
            page.Entry(FormatOption(option), option.Description ?? "");
        foreach (var sub in subcommands)
            Describe(page, sub, name);
    }

    private static string FormatOption(Option option)
    {
        var names = string.Join(", ", option.Aliases.Order(StringComparer.Ordinal).Append(option.Name));
        return option.Arity.MaximumNumberOfValues == 0 || option.ValueType == typeof(bool)
            ? names
            : $"{names} {(option.HelpName ?? option.Name.TrimStart('-')).ToUpperInvariant()}";
    }
}
