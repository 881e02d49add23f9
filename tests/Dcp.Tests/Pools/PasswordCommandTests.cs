using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Tests.Hosting;

namespace Dcp.Tests.Pools;

/// <summary>Runs real programs as password commands.</summary>
[Collection<StartsProcesses>]
public sealed class PasswordCommandTests
{
    private static readonly DatabaseConfig s_entry = new() { Name = "app" };
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData("echo secret", "secret")]
    [InlineData("printf 'a b:c%%d'", "a b:c%d")]
    [InlineData("cat; printf secret", "secret")]
    [InlineData("head -c 60000 /dev/zero | tr '\\0' x >&2; echo secret", "secret")]
    public async Task The_output_of_a_program_is_the_password(string script, string expected) =>
        Assert.Equal(new PasswordResult(expected), await RunAsync(script));

    [Theory]
    [InlineData("echo 'no credentials' >&2; echo more >&2; exit 3", "sh exited with status 3", ": no credentials")]
    [InlineData("exit 1", "sh exited with status 1", "")]
    [InlineData("true", "sh printed nothing", "")]
    [InlineData("echo one; echo two", "sh printed more than one line", "")]
    [InlineData("head -c 70000 /dev/zero | tr '\\0' x", "sh printed more than 65530 bytes", "")]
    [InlineData("echo hunter2; echo bad hunter2 >&2; exit 1", "sh exited with status 1", ": bad ***")]
    [InlineData("echo hunter2; echo ok; echo got hunter2 >&2", "sh printed more than one line", ": got ***")]
    [InlineData("echo pw=hunter2.; echo bad hunter2 >&2; exit 1", "sh exited with status 1", ": bad ***")]
    [InlineData("echo abc; echo bad abc >&2; exit 1", "sh exited with status 1", ": bad ***")]
    [InlineData(
        "yes a.b 2>/dev/null | head -n 900 | tr -d '\\n' | tee /dev/stderr; exit 1",
        "sh exited with status 1",
        ": ***"
    )]
    [InlineData("echo bad hvs.CAESIJ7x0aQ9bT2mK4pLw8Zr >&2; exit 1", "sh exited with status 1", ": bad hvs.***")]
    [InlineData(
        "set -x; password=hunter2; exit 1",
        "sh exited with status 1",
        ": standard error omitted: it is a shell trace, which may contain passwords"
    )]
    public async Task A_failure_is_explained_without_the_password(string script, string problem, string detailSuffix) =>
        Assert.Equal(new PasswordResult(null, problem, problem + detailSuffix), await RunAsync(script));

    [Fact]
    public async Task A_program_that_takes_too_long_is_killed_with_its_children()
    {
        var result = await PasswordCommand.RunAsync(
            ["/bin/sh", "-c", "sleep 1000 & wait"],
            TimeSpan.FromMilliseconds(200)
        );

        Assert.Equal("sh took longer than 0.2 s (password_timeout)", result.ClientMessage);
    }

    [Fact]
    public async Task A_program_that_is_not_there_is_reported()
    {
        var result = await PasswordCommand.RunAsync(["/nowhere/token", "--secret"], s_timeout);

        Assert.Equal("token could not be started", result.ClientMessage);
        Assert.Contains("No such file or directory", result.LogMessage, StringComparison.Ordinal);
        Assert.DoesNotContain("--secret", result.LogMessage, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("token --host=%h:%p -u %u \"a b\" %d%%", "token|--host=db1:5433|-u|erin|a b|app%")]
    [InlineData("token \"say \"\"hi\"\"\" \"\"", "token|say \"hi\"|")]
    [InlineData("token $HOME `id` ;|", "token|$HOME|`id`|;|")]
    public void Placeholders_are_filled_in_for_the_server_and_no_shell_is_used(string command, string expected) =>
        Assert.Equal(
            expected,
            string.Join('|', CommandTemplate.Expand(command, new Target("db1", 5433), s_entry, "erin")!)
        );

    [Theory]
    [InlineData("")]
    [InlineData("  ")]
    [InlineData("token \"open")]
    [InlineData("token %x")]
    [InlineData("token 100%")]
    public void A_text_without_a_usable_command_is_rejected(string command) =>
        Assert.Null(CommandTemplate.Split(command));

    [Theory]
    [InlineData("sa@project.iam", true)]
    [InlineData("-rf", false)]
    [InlineData("a;b", false)]
    [InlineData("$(id)", false)]
    [InlineData("..", false)]
    [InlineData("", false)]
    public void A_client_s_name_becomes_part_of_a_command_only_if_it_is_plain(string user, bool isAccepted) =>
        Assert.Equal(
            isAccepted,
            CommandTemplate.Expand("token %u", new Target("db1", 5432), s_entry, user) is not null
        );

    [Theory]
    [InlineData("shop_eu-1", true)]
    [InlineData("--help", false)]
    [InlineData("../other", false)]
    [InlineData("a..b", false)]
    public void A_database_from_a_wildcard_becomes_part_of_a_command_only_if_it_is_plain(string name, bool isAccepted)
    {
        Target target = new("db1", 5432);

        Assert.Equal(
            isAccepted,
            CommandTemplate.Expand("token %d", target, s_entry.ForDatabase(name), "erin") is not null
        );
        Assert.Equal(["token", name], CommandTemplate.Expand("token %d", target, s_entry with { Name = name }, "erin"));
    }

    private static Task<PasswordResult> RunAsync(string script) =>
        PasswordCommand.RunAsync(["/bin/sh", "-c", script], s_timeout);
}
