using Dcp.Cli.Admin;
using Dcp.Cli.Commands;
using Dcp.Client;
using Dcp.Wire;

namespace Dcp.Tests.Admin;

public sealed class ResultFormatterTests
{
    private static readonly SimpleQueryResult s_resultWithRows = new(
        [FieldDescription.Text("database"), FieldDescription.Int4("sv_idle"), FieldDescription.Text("note")],
        [
            ["app", "7", null],
            ["a,\"b\"", "12", ""],
        ],
        "SHOW",
        []
    );

    private static readonly SimpleQueryResult s_tagOnlyResult = new([], [], "PAUSE", []);

    [Fact]
    public void A_table_right_aligns_numbers()
    {
        Assert.Equal(
            "database  sv_idle  note\n--------  -------  ----\napp             7\na,\"b\"          12\n",
            ResultFormatter.FormatTable(s_resultWithRows)
        );
        Assert.Equal("PAUSE\n", ResultFormatter.FormatTable(s_tagOnlyResult));
    }

    [Fact]
    public void Csv_distinguishes_null_from_an_empty_text_and_quotes_where_needed() =>
        Assert.Equal(
            "database,sv_idle,note\r\napp,7,\r\n\"a,\"\"b\"\"\",12,\"\"\r\n",
            ResultFormatter.FormatCsv(s_resultWithRows)
        );

    /// <summary>Names come from clients, and a spreadsheet could run them as formulas.</summary>
    [Theory]
    [InlineData("=cmd|' /C calc'!A0", "'=cmd|' /C calc'!A0")]
    [InlineData("-x", "'-x")]
    [InlineData("-1+HYPERLINK(A1)", "'-1+HYPERLINK(A1)")]
    [InlineData("-1", "-1")]
    [InlineData("-1.5e3", "-1.5e3")]
    [InlineData("a\u001b[2Jb", "a\ufffd[2Jb")]
    public void Csv_escapes_formulas_and_control_characters(string value, string expected) =>
        Assert.Equal(
            $"name\r\n{expected}\r\n",
            ResultFormatter.FormatCsv(
                new SimpleQueryResult(
                    [FieldDescription.Text("name")],
                    [
                        [value],
                    ],
                    "SHOW",
                    []
                )
            )
        );

    [Fact]
    public void Json_has_numbers_where_the_columns_are_numbers()
    {
        Assert.Equal(
            "[{\"database\":\"app\",\"sv_idle\":7,\"note\":null},{\"database\":\"a,\\u0022b\\u0022\",\"sv_idle\":12,\"note\":\"\"}]",
            CollapseWhitespace(ResultFormatter.FormatJson(s_resultWithRows))
        );
        Assert.Equal("{\"done\":\"PAUSE\"}", CollapseWhitespace(ResultFormatter.FormatJson(s_tagOnlyResult)));
    }

    [Fact]
    public void Control_characters_in_a_name_are_replaced() =>
        Assert.Equal("\ufffd[2Jx\ufffdy", ResultFormatter.Sanitize("\u001b[2Jx\u202ey"));

    [Theory]
    [InlineData("SHOW POOLS", "SHOW POOLS")]
    [InlineData("PAUSE app", "PAUSE", "app")]
    [InlineData("PAUSE \"my db\"", "PAUSE", "my db")]
    [InlineData("PAUSE \"a\"\"b\"", "PAUSE", "a\"b")]
    [InlineData("DRAIN \"10.0.0.1 500\"", "DRAIN", "10.0.0.1 500")]
    [InlineData("SET TARGET app/10.0.0.11 WEIGHT 50%", "SET", "TARGET", "app/10.0.0.11", "WEIGHT", "50%")]
    [InlineData("PAUSE \"my db\"", "PAUSE \"my db\"")]
    public void Arguments_that_the_shell_unquoted_are_quoted_again(string command, params string[] words) =>
        Assert.Equal(command, AdminCommand.JoinWords(words));

    private static string CollapseWhitespace(string json) =>
        json.Replace("\n", "", StringComparison.Ordinal)
            .Replace("  ", "", StringComparison.Ordinal)
            .Replace(": ", ":", StringComparison.Ordinal);
}
