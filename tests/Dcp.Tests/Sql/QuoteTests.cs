using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

public sealed class QuoteTests
{
    [Theory]
    [InlineData("a", "\"a\"")]
    [InlineData("A b", "\"A b\"")]
    [InlineData("a\";drop table t;\"", "\"a\"\";drop table t;\"\"\"")]
    [InlineData("", "\"\"")]
    public void An_identifier_is_quoted_against_injection(string name, string expected) =>
        Assert.Equal(expected, Quote.Identifier(name));

    [Theory]
    [InlineData("a", "'a'")]
    [InlineData("it's", "'it''s'")]
    [InlineData("';drop table t;'", "''';drop table t;'''")]
    [InlineData(@"a\", @"E'a\\'")]
    [InlineData(@"\';drop table t;", @"E'\\'';drop table t;'")]
    [InlineData("", "''")]
    public void A_literal_is_quoted_safely_under_either_backslash_rule(string text, string expected) =>
        Assert.Equal(expected, Quote.Literal(text));
}
