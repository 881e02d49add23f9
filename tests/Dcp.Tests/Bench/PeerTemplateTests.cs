using Dcp.Bench;

namespace Dcp.Tests.Bench;

public sealed class PeerTemplateTests : IDisposable
{
    private readonly string _file = Path.Combine(Path.GetTempPath(), $"{Guid.NewGuid()}.conf");

    public void Dispose() => File.Delete(_file);

    private PeerTemplate Read(string text)
    {
        File.WriteAllText(_file, text);
        return PeerTemplate.Read(_file);
    }

    [Fact]
    public void A_template_has_a_command_and_files()
    {
        var template = Read(
            "# a pooler\r\ncommand = pool -c {directory}/a.conf\r\n--- a.conf\r\nport = {port}\r\n--- users\r\n{user} { }\r\n"
        );

        Assert.Equal("pool -c {directory}/a.conf", template.Command);
        Assert.Equal("", template.VersionCommand);
        Assert.Equal([("a.conf", "port = {port}\n"), ("users", "{user} { }\n\n")], template.Files);
    }

    [Theory]
    [InlineData(true, "port 5\nsecret k { }")]
    [InlineData(false, "port 5\nopen")]
    public void Placeholders_are_expanded_and_conditional_lines_selected(bool tls, string expected)
    {
        Dictionary<string, string> values = new() { ["port"] = "5", ["key"] = "k" };

        Assert.Equal(
            expected,
            BenchProgram.ExpandTemplate("port {port}\n?tls secret {key} { }\n?plain open", values, tls)
        );
    }

    [Fact]
    public void A_template_without_a_command_is_rejected() =>
        Assert.Contains(
            "missing line 'command = PROGRAM ARGUMENTS'",
            Assert.Throws<BenchException>(() => Read("port = 5\n")).Message,
            StringComparison.Ordinal
        );
}
