using System.Text;
using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

public sealed class ParseDependencyTests
{
    [Theory]
    [InlineData("select now(), today from t where a = $1 -- 'now'", "None")]
    [InlineData("select 1 where a is null and b is not null", "None")]
    [InlineData("select 1 where a = null", "Nulls")]
    [InlineData("select \"ä\"", "Encoding")]
    [InlineData("select 'unknown', 'snow', $$nowhere$$", "Literals")]
    [InlineData("select 'Tomorrow 10:00'", "Literals, Clock")]
    [InlineData("select '{yesterday}'", "Literals, Clock")]
    [InlineData("select $t$today$t$", "Literals, Clock")]
    [InlineData("select 'no'\n'w'", "Literals, Clock")]
    [InlineData(@"select U&'n\006fw'", "Literals, Clock")]
    public void Parse_dependencies_are_derived_from_the_SQL_tokens(string sql, string expected)
    {
        // The body ends with one parameter type, whose OID contains a non-ASCII byte.
        byte[] body = [.. Encoding.UTF8.GetBytes(sql), 0, 0, 1, 0, 0, 4, 0xA0];

        Assert.Equal(expected, ParseDependencyScan.Find(body, LexerRules.Standard).ToString());
    }
}
