using System.CommandLine;
using System.Text.Json;
using Dcp.Cli.Commands;

namespace Dcp.Tests.Config;

public sealed class CheckCommandTests
{
    private const string ValidConfig =
        "[pgbouncer]\nauth_type = any\nlisten_addr = 127.0.0.1\n[databases]\na = host=x user=u\n";

    [Fact]
    public void A_valid_file_prints_a_summary_and_exits_with_0()
    {
        using TempFolder folder = new();
        var path = folder.Write("good.ini", ValidConfig);

        Assert.Equal((0, $"{path}: 0 errors, 0 warnings\n", ""), Run(path));
    }

    [Fact]
    public void Warnings_are_shown_and_the_exit_code_is_0()
    {
        using TempFolder folder = new();
        var path = folder.Write("fair.ini", ValidConfig + "[pgbouncer]\nsbuf_loopcnt = 9\nresolv_conf =\n");

        var (exitCode, output, error) = Run(path);

        Assert.Equal((0, $"{path}: 0 errors, 1 warning\n"), (exitCode, output));
        Assert.Equal(
            $"{path}:7: warning: sbuf_loopcnt is accepted but has no effect: buffers have a fixed size, and longer "
                + $"messages are streamed\n{path}:8: note: resolv_conf is accepted but has no effect: dcp uses the "
                + "system resolver\n",
            error
        );
    }

    [Fact]
    public void A_file_that_opens_only_the_unix_socket_is_warned_about()
    {
        using TempFolder folder = new();
        var path = folder.Write("socket.ini", ValidConfig.Replace("listen_addr = 127.0.0.1", "listen_port = 6432"));
        var explicitPath = folder.Write("meant.ini", ValidConfig.Replace("listen_addr = 127.0.0.1", "listen_addr ="));

        Assert.StartsWith(
            $"{path}:3: warning: dcp listens on its Unix socket only; set listen_addr = 127.0.0.1 for TCP",
            Run(path).Error,
            StringComparison.Ordinal
        );
        Assert.Empty(Run(explicitPath).Error);
    }

    [Fact]
    public void Accounts_that_the_system_does_not_know_are_warned_about()
    {
        using TempFolder folder = new();
        var path = folder.Write(
            "fair.ini",
            ValidConfig + "[pgbouncer]\nuser = no such user\nunix_socket_group = no such group\n"
        );

        var (exitCode, _, error) = Run(path);

        Assert.Equal(0, exitCode);
        Assert.Equal(
            $"{path}: warning: user \"no such user\": no such operating system user\n"
                + $"{path}: warning: unix_socket_group \"no such group\": no such operating system group\n",
            error
        );
    }

    [Fact]
    public void An_error_in_the_section_cluster_is_a_warning()
    {
        using TempFolder folder = new();
        var path = folder.Write("fair.ini", ValidConfig + "[cluster]\nname = shop\n\"node a}b\" = 10.0.0.1\n");

        var (exitCode, _, error) = Run(path);

        Assert.Equal(0, exitCode);
        Assert.Equal(
            $"{path}:8: warning: 'dcp cluster init' would reject this file: node a}}b: the name must be a host name (letters, digits, dots, hyphens)\n",
            error
        );
    }

    [Fact]
    public void All_errors_are_shown_and_the_exit_code_is_1()
    {
        using TempFolder folder = new();
        var path = folder.Write("bad.ini", ValidConfig + "[pgbouncer]\nx = 1\ny = 2\n");

        var (exitCode, output, error) = Run(path);

        Assert.Equal((1, $"{path}: 2 errors, 0 warnings\n"), (exitCode, output));
        Assert.Equal($"{path}:7: error: unknown setting \"x\"\n{path}:8: error: unknown setting \"y\"\n", error);
    }

    [Fact]
    public void A_fault_that_does_not_prevent_a_start_is_an_error_with_its_line()
    {
        using TempFolder folder = new();
        var usersFile = folder.Write("users.txt", "\"a\" \"1\"\n\"b\" 2\n");
        var path = folder.Write(
            "fair.ini",
            $"{ValidConfig}[pgbouncer]\nauth_file = {usersFile}\nunix_socket_dir = /nonexistent\nlisten_addr = 192.0.2.77\n"
        );

        var (exitCode, output, error) = Run(path);

        Assert.Equal((1, $"{path}: 3 errors, 0 warnings\n"), (exitCode, output));
        Assert.Contains($"{usersFile}:2: error: user \"b\" has no password", error, StringComparison.Ordinal);
        Assert.Contains(
            $"{path}:8: error: unix_socket_dir: directory /nonexistent does not exist",
            error,
            StringComparison.Ordinal
        );
        Assert.Contains($"{path}:9: error: cannot listen on 192.0.2.77:6432", error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_missing_file_prints_an_error_and_exits_with_1() =>
        Assert.Equal(
            (1, "/nonexistent: 1 error, 0 warnings\n", "/nonexistent: error: no such file\n"),
            Run("/nonexistent")
        );

    [Fact]
    public void JSON_output_has_the_summary_and_the_problems()
    {
        using TempFolder folder = new();
        var path = folder.Write("bad.ini", ValidConfig + "x = host=\n");

        var (exitCode, output, error) = Run(path, "--json");

        Assert.Equal((1, ""), (exitCode, error));
        var root = JsonElement.Parse(output);
        Assert.Equal(
            (path, false, 1, 0),
            (
                root.GetProperty("file").GetString(),
                root.GetProperty("ok").GetBoolean(),
                root.GetProperty("errors").GetInt32(),
                root.GetProperty("warnings").GetInt32()
            )
        );
        var problem = Assert.Single(root.GetProperty("problems").EnumerateArray());
        Assert.Equal(
            ("error", path, 6, "\"x\": host has no value; omit the key instead"),
            (
                problem.GetProperty("severity").GetString(),
                problem.GetProperty("file").GetString(),
                problem.GetProperty("line").GetInt32(),
                problem.GetProperty("text").GetString()
            )
        );
    }

    [Fact]
    public void Without_a_file_the_command_line_is_wrong() => Assert.NotEmpty(CreateRoot().Parse(["check"]).Errors);

    private static RootCommand CreateRoot() => new() { CheckCommand.Create() };

    private static (int ExitCode, string Output, string Error) Run(params string[] args)
    {
        using StringWriter output = new() { NewLine = "\n" };
        using StringWriter error = new() { NewLine = "\n" };
        var exitCode = CreateRoot()
            .Parse(["check", .. args])
            .Invoke(new InvocationConfiguration { Output = output, Error = error });
        return (exitCode, output.ToString(), error.ToString());
    }
}
