using System.CommandLine;
using Dcp.Cli.Commands;

namespace Dcp.Tests.Config;

public sealed class ServerLifetimeCheckTests
{
    [Theory]
    [InlineData("server_lifetime = 0", @"^\S+:4: note: server_lifetime = 0 .* logs in for each transaction")]
    [InlineData("server_lifetime = 60", "^$")]
    public void A_lifetime_of_zero_gets_a_note(string setting, string expected)
    {
        using TempFolder folder = new();
        var path = folder.Write(
            "dcp.ini",
            $"[pgbouncer]\nauth_type = any\nlisten_addr = 127.0.0.1\n{setting}\n[databases]\na = host=x user=u\n"
        );
        using StringWriter error = new();

        var exitCode = new RootCommand { CheckCommand.Create() }
            .Parse(["check", path])
            .Invoke(new InvocationConfiguration { Output = TextWriter.Null, Error = error });

        Assert.Equal(0, exitCode);
        Assert.Matches(expected, error.ToString());
    }
}
