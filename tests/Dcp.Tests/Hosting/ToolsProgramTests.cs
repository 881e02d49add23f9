using Dcp.Cli;
using Dcp.Tools;

namespace Dcp.Tests.Hosting;

/// <summary>The package dcp without the package dcp-tools.</summary>
public sealed class ToolsProgramTests
{
    [Theory]
    [InlineData("workload", "workload", "list")]
    [InlineData("lab", "help", "lab")]
    [InlineData(null, "serve", "workload")]
    [InlineData(null, "help")]
    [InlineData(null)]
    public void The_tools_verbs_are_recognized_by_the_first_word(string? expected, params string[] words) =>
        Assert.Equal(expected, ToolsProgram.FindVerb(words));

    [Theory]
    [InlineData(true)]
    [InlineData(true, "--help")]
    [InlineData(true, "help")]
    [InlineData(false, "help", "serve")]
    [InlineData(false, "serve", "--help")]
    public void Only_top_level_help_counts_as_the_overview(bool expected, params string[] words) =>
        Assert.Equal(expected, ToolsProgram.IsGeneralHelp(words));

    [Fact]
    public void A_verb_that_is_not_installed_names_its_package()
    {
        using StringWriter errors = new();

        Assert.Equal(ExitCode.ExternalFailure, ToolsProgram.Run("workload", ["workload", "list"], errors));
        Assert.Equal("dcp: 'dcp workload' requires the dcp-tools package, which is not installed\n", errors.ToString());
    }

    [Fact]
    public void Every_command_of_the_tools_has_a_placeholder() =>
        Assert.Equal(
            ToolCommands.Create().Select(verb => verb.Name),
            ToolsProgram.CreatePlaceholders().Select(verb => verb.Name)
        );
}
