using System.CommandLine;
using Dcp.Cli.Admin;
using Dcp.Cli.Commands;
using Dcp.Client;
using Dcp.Server.Config;
using Dcp.Tests.Config;

namespace Dcp.Tests.Admin;

/// <summary>
/// <c>--config</c> finds the console from any working directory. The tests do not run in the file's directory.
/// </summary>
public sealed class ConsoleOptionsTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("auth_file = userlist.txt")]
    [InlineData("auth_file = no-such-file.txt")]
    [InlineData("auth_type = hba\nauth_hba_file = hba.conf")]
    [InlineData("client_tls_sslmode = require\nclient_tls_cert_file = server.crt\nclient_tls_key_file = server.key")]
    public async Task Files_that_the_configuration_refers_to_are_not_needed(string settings)
    {
        _folder.Write("userlist.txt", "\"app\" \"secret\"\n");
        var file = _folder.Write(
            "dcp.ini",
            $"[databases]\na = host=x\n[pgbouncer]\nlisten_port = 7000\nunix_socket_dir = /run/dcp\n{settings}\n"
        );

        Assert.Equal("/run/dcp/.s.PGSQL.7000", (await ReadSettingsAsync(file)).DisplayName);
    }

    [Fact]
    public async Task A_relative_include_may_be_beside_the_file()
    {
        _folder.Write("local.ini", "[pgbouncer]\nlisten_port = 7001\n");
        var file = _folder.Write("dcp.ini", "[pgbouncer]\nunix_socket_dir = @dcp\n%include local.ini\n");

        Assert.Equal("@dcp/.s.PGSQL.7001", (await ReadSettingsAsync(file)).DisplayName);
    }

    [Fact]
    public async Task A_relative_socket_directory_is_tried_beside_the_config_file_first()
    {
        Directory.CreateDirectory(_folder["run"]);
        _folder.Write("run/.s.PGSQL.7002", "");
        var file = _folder.Write("dcp.ini", "[pgbouncer]\nunix_socket_dir = run\nlisten_port = 7002\n");

        Assert.Equal(_folder["run/.s.PGSQL.7002"], (await ReadSettingsAsync(file)).DisplayName);
        File.Delete(_folder["run/.s.PGSQL.7002"]);
        Assert.Equal(Path.GetFullPath("run/.s.PGSQL.7002"), (await ReadSettingsAsync(file)).DisplayName);
    }

    [Theory]
    [InlineData("[pgbouncer]\nlisten_port = many\n", "dcp.ini:2: error: invalid value \"many\" for listen_port")]
    [InlineData("[pgbouncer]\n%include nowhere.ini\n", "nowhere.ini: no such file")]
    public async Task Errors_that_leave_the_address_unknown_are_fatal(string text, string problem)
    {
        var file = _folder.Write("dcp.ini", text);

        Assert.Contains(
            problem,
            (await Assert.ThrowsAsync<InvalidDataException>(() => ReadSettingsAsync(file))).Message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("max_client_con = 5")]
    [InlineData("pool_mode = sometimes")]
    [InlineData("no equals sign")]
    [InlineData("%include nowhere.ini")]
    public void Other_errors_are_warnings(string line)
    {
        var file = _folder.Write("dcp.ini", $"[pgbouncer]\n{line}\nlisten_port = 7003\n");
        using StringWriter warnings = new();

        Assert.Equal(7003, LocalPooler.Load(new ConfigSource(file), warnings).Settings.ListenPort);
        Assert.StartsWith($"dcp: {file}:2: warning: ", warnings.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("serve")]
    [InlineData("check")]
    [InlineData("ready")]
    [InlineData("supervise")]
    [InlineData("cluster init")]
    public void A_verb_takes_its_file_as_an_argument_or_as_an_option(string verb)
    {
        var root = DcpCommand.Create([]);

        Assert.Empty(root.Parse($"{verb} a.ini").Errors);
        Assert.Empty(root.Parse($"{verb} --config a.ini").Errors);
        Assert.NotEmpty(root.Parse($"{verb} --config").Errors);
        Assert.Equal(
            "specify only one configuration file",
            root.Parse($"{verb} -c a.ini b.ini").Errors.Single().Message
        );
    }

    private static Task<SimpleQuerySettings> ReadSettingsAsync(string file)
    {
        ConsoleOptions options = new("test");
        Command command = new("test") { options.Arguments, options.ConfigOption, options.UserOption };
        return options.ReadAloneAsync(command.Parse(["--config", file]), TestContext.Current.CancellationToken);
    }
}
