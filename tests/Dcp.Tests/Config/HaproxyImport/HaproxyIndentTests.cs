using Dcp.Server.Config.HaproxyImport;

namespace Dcp.Tests.Config.HaproxyImport;

public sealed class HaproxyIndentTests
{
    private const string HaproxyConfig = """
        defaults
            mode tcp
            timeout connect 5s
            timeout client 1m
            timeout server 1m
        listen pg
            bind 127.0.0.1:5000
            server a 10.0.0.1:5432 check
        listen reports
            bind 127.0.0.1:5001
            server b 10.0.0.2:5432
        """;

    /// <summary>HAProxy ignores indentation, so a file that was embedded in YAML is valid.</summary>
    [Fact]
    public void Indentation_does_not_change_the_translation()
    {
        var indented = string.Join('\n', HaproxyConfig.Split('\n').Select(line => $"  {line}"));

        Assert.Contains(
            "[frontend reports]",
            HaproxyImporter.TranslateText(HaproxyConfig, "h.cfg").Text,
            StringComparison.Ordinal
        );
        Assert.Equal(
            HaproxyImporter.TranslateText(HaproxyConfig, "h.cfg").Text,
            HaproxyImporter.TranslateText(indented, "h.cfg").Text
        );
    }

    [Fact]
    public void A_space_in_the_path_of_a_check_begins_no_option()
    {
        var (text, problems) = HaproxyImporter.TranslateText(
            "listen a\n mode tcp\n bind :5000\n option httpchk GET /p\\ weight=0\n server s 10.0.0.1:5432 check\n",
            "h.cfg"
        );

        Assert.Null(text);
        Assert.Contains(problems, problem => problem.Text.Contains("/p weight=0", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("\f")]
    [InlineData("\r")]
    [InlineData("\u0085")]
    [InlineData("\u2028")]
    public void Only_a_line_feed_ends_a_comment(string character)
    {
        var (text, problems) = HaproxyImporter.TranslateText(
            $"# was:{character}old\r\n{HaproxyConfig}\n# was:{character}server c 10.0.0.3:5432\n.endif\r\n",
            "h.cfg"
        );

        Assert.DoesNotContain("10.0.0.3", Assert.IsType<string>(text), StringComparison.Ordinal);
        Assert.Contains(problems, problem => problem.Line == 14 && problem.Text.Contains("conditions are not"));
    }
}
