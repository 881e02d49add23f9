using Dcp.Server.Config.HaproxyImport;

namespace Dcp.Tests.Config.HaproxyImport;

public sealed class HaproxyIndentTests
{
    private const string Text = """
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

    /// <summary>HAProxy looks at the first word of a line, wherever it stands: a file may come out of YAML.</summary>
    [Fact]
    public void An_indented_file_is_the_same_file()
    {
        var indented = string.Join('\n', Text.Split('\n').Select(line => $"  {line}"));

        Assert.Contains(
            "[frontend reports]",
            HaproxyImporter.TranslateText(Text, "h.cfg").Text,
            StringComparison.Ordinal
        );
        Assert.Equal(
            HaproxyImporter.TranslateText(Text, "h.cfg").Text,
            HaproxyImporter.TranslateText(indented, "h.cfg").Text
        );
    }
}
