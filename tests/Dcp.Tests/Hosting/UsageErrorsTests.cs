using Dcp.Cli.Commands;
using Dcp.Tools;

namespace Dcp.Tests.Hosting;

public sealed class UsageErrorsTests
{
    [Theory]
    [InlineData("sevre dcp.ini", "dcp: unrecognized argument 'sevre'; did you mean \"serve\"?\nSee 'dcp --help'.\n")]
    [InlineData(
        "demo --conections 5",
        "dcp: unrecognized argument '--conections'; did you mean \"--connections\"?\nSee 'dcp demo --help'.\n"
    )]
    [InlineData("demo --connections abc", "dcp: --connections: 'abc' is not a valid integer\nSee 'dcp demo --help'.\n")]
    [InlineData("demo --connections 0", "dcp: --connections must be at least 1\nSee 'dcp demo --help'.\n")]
    [InlineData("workload run flights", "dcp: Option '--uri' is required\nSee 'dcp workload run --help'.\n")]
    [InlineData(
        "workload run flights --uri x --rate fast",
        "dcp: --rate: 'fast' is not a valid number\nSee 'dcp workload run --help'.\n"
    )]
    [InlineData(
        "cluster maintenance maybe",
        "dcp: invalid value 'maybe'; expected one of: on, off\nSee 'dcp cluster maintenance --help'.\n"
    )]
    [InlineData(
        "serve --verbos dcp.ini",
        "dcp: unrecognized argument '--verbos'; did you mean \"--verbose\"?\nSee 'dcp serve --help'.\n"
    )]
    [InlineData("check -x", "dcp: unrecognized argument '-x'\nSee 'dcp check --help'.\n")]
    [InlineData(
        "serve",
        "dcp: specify a configuration file or a database URL, or set DATABASE_URL\nSee 'dcp serve --help'.\n"
    )]
    public void A_usage_error_names_the_problem_and_the_help_command(string line, string expected) =>
        Assert.Equal(expected, UsageErrors.Describe(DcpCommand.Create(ToolCommands.Create()).Parse(line.Split(' '))));

    [Theory]
    [InlineData("admin -h db -p 6432 -U admin PAUSE app", "dcp admin 'host=db port=6432 user=USER'")]
    [InlineData("admin PAUSE app -h db", "dcp admin 'host=db port=6432 user=USER'")]
    [InlineData("problems -p 6432 -h db", "dcp problems 'host=db port=6432 user=USER'")]
    [InlineData("top -h db", "dcp top 'host=db port=6432 user=USER'")]
    [InlineData("advise -h db", "dcp advise 'host=db port=6432 user=USER'")]
    [InlineData("ready -h db -p 6432", "pg_isready checks another")]
    [InlineData("workload run flights -h db", "--uri postgresql://db:5432/DATABASE?user=USER")]
    [InlineData("cluster status -h db", "takes no host\n")]
    public void A_host_after_the_help_option_is_a_usage_error_that_shows_the_right_form(string line, string expected)
    {
        var parsed = DcpCommand.Create(ToolCommands.Create()).Parse(line.Split(' '));

        Assert.Equal("db", UsageErrors.FindHostAfterHelp(parsed));
        Assert.Contains(expected, UsageErrors.Describe(parsed), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-h")]
    [InlineData("-h serve")]
    [InlineData("admin -h")]
    [InlineData("admin SHOW POOLS -h")]
    [InlineData("admin -h --json")]
    [InlineData("admin -- -h db")]
    public void The_help_option_without_a_value_is_no_error(string line) =>
        Assert.Null(UsageErrors.FindHostAfterHelp(DcpCommand.Create(ToolCommands.Create()).Parse(line.Split(' '))));

    [Theory]
    [InlineData("", true)]
    [InlineData("workload", true)]
    [InlineData("sevre", false)]
    [InlineData("serve", false)]
    public void A_command_line_without_a_verb_shows_the_help(string line, bool expected) =>
        Assert.Equal(
            expected,
            UsageErrors.ShouldShowHelp(
                DcpCommand.Create(ToolCommands.Create()).Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            )
        );
}
