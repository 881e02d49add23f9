using System.CommandLine;
using Dcp.Cli.Admin;
using Dcp.Client;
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
    public void Files_that_the_configuration_refers_to_are_not_needed(string settings)
    {
        _folder.Write("userlist.txt", "\"app\" \"secret\"\n");
        var file = _folder.Write(
            "dcp.ini",
            $"[databases]\na = host=x\n[pgbouncer]\nlisten_port = 7000\nunix_socket_dir = /run/dcp\n{settings}\n"
        );

        Assert.Equal("/run/dcp/.s.PGSQL.7000", ReadSettings(file).DisplayName);
    }

    [Fact]
    public void A_relative_include_may_be_beside_the_file()
    {
        _folder.Write("local.ini", "[pgbouncer]\nlisten_port = 7001\n");
        var file = _folder.Write("dcp.ini", "[pgbouncer]\nunix_socket_dir = @dcp\n%include local.ini\n");

        Assert.Equal("@dcp/.s.PGSQL.7001", ReadSettings(file).DisplayName);
    }

    [Fact]
    public void A_relative_socket_directory_is_tried_beside_the_config_file_first()
    {
        Directory.CreateDirectory(_folder["run"]);
        _folder.Write("run/.s.PGSQL.7002", "");
        var file = _folder.Write("dcp.ini", "[pgbouncer]\nunix_socket_dir = run\nlisten_port = 7002\n");

        Assert.Equal(_folder["run/.s.PGSQL.7002"], ReadSettings(file).DisplayName);
        File.Delete(_folder["run/.s.PGSQL.7002"]);
        Assert.Equal(Path.GetFullPath("run/.s.PGSQL.7002"), ReadSettings(file).DisplayName);
    }

    [Theory]
    [InlineData("[pgbouncer]\nlisten_port = many\n", "dcp.ini:2: error: invalid value \"many\" for listen_port")]
    [InlineData("[pgbouncer]\n%include nowhere.ini\n", "nowhere.ini: no such file")]
    public void Errors_in_the_configuration_file_are_reported(string text, string problem)
    {
        var file = _folder.Write("dcp.ini", text);

        Assert.Contains(
            problem,
            Assert.Throws<InvalidDataException>(() => ReadSettings(file)).Message,
            StringComparison.Ordinal
        );
    }

    private static SimpleQuerySettings ReadSettings(string file)
    {
        ConsoleOptions options = new("test");
        Command command = new("test") { options.Arguments, options.ConfigOption, options.UserOption };
        return options.Read(command.Parse(["--config", file])).Console;
    }
}
