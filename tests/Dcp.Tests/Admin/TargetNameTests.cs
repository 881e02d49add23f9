using Dcp.Server.Admin;
using Dcp.Server.Targets;

namespace Dcp.Tests.Admin;

public sealed class TargetNameTests
{
    [Theory]
    [InlineData("app/db1", "app", "db1")]
    [InlineData("\"app/db1\"", "app", "db1")]
    [InlineData("app//run/postgresql", "app", "/run/postgresql")]
    [InlineData("\"odd name/db1\"", "odd name", "db1")]
    [InlineData("\"odd name\"/db1", "odd name", "db1")]
    [InlineData("\"a/b\"/\"/my sockets\"", "a/b", "/my sockets")]
    [InlineData("\"a\"\"b\"/db1", "a\"b", "db1")]
    public void A_name_is_read_with_and_without_quotes_and_written_for_an_old_process(
        string text,
        string owner,
        string name
    )
    {
        foreach (var form in (string[])[text, TargetName.Format(owner, name)])
            Assert.Equal(
                new ParsedTargetCommand(owner, name, "STATE", "drain"),
                ParsedTargetCommand.Parse($"SET TARGET {form} STATE drain;", out _)
            );
    }

    [Fact]
    public void A_plain_name_gets_no_quotes() =>
        Assert.Equal("my-app/10.0.0.1", TargetName.Format("my-app", "10.0.0.1"));
}
