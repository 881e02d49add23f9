using System.Text;
using System.Text.RegularExpressions;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Sql;

namespace Dcp.Tests.Session;

public sealed partial class ResetRewriteTests
{
    private static readonly ParameterValues s_startupParameters = ParameterValues
        .Empty.With("DateStyle", "German")
        .With("TimeZone", "UTC")
        .With("my.own", "it's")
        .With("role", "joe")
        .With("other", "ä");

    [Theory]
    [InlineData("reset datestyle; show x", "reset datestyle; {DateStyle=German}show x")]
    [InlineData("reset DateStyle;;/* then */ show x;", "reset DateStyle;;/* then */ {DateStyle=German}show x;")]
    [InlineData("set datestyle to default; show x", "set datestyle to default; {DateStyle=German}show x")]
    [InlineData("set session my.own = default; show x", "set session my.own = default; {my.own=it''s}show x")]
    [InlineData(
        "set local datestyle = default; show x",
        "set local datestyle = default; {DateStyle=German local}show x"
    )]
    [InlineData("reset time zone; show x", "reset time zone; {TimeZone=UTC}show x")]
    [InlineData("set time zone local; show x", "set time zone local; {TimeZone=UTC}show x")]
    [InlineData("reset role; show x", "reset role; {role=joe}show x")]
    [InlineData("set session authorization default; show x", "set session authorization default; {role=joe}show x")]
    [InlineData("reset session_authorization; show x", "reset session_authorization; {role=joe}show x")]
    [InlineData("reset all; show x", "reset all; {DateStyle=German}{TimeZone=UTC}{my.own=it''s}show x")]
    [InlineData(
        "reset datestyle; reset time zone; show x",
        "reset datestyle; {DateStyle=German}reset time zone; {TimeZone=UTC}show x"
    )]
    [InlineData("reset datestyle", null)]
    [InlineData("show x; reset datestyle; -- no more", null)]
    [InlineData("reset work_mem; show x", null)]
    [InlineData("reset other; show x", null)]
    [InlineData("set datestyle to iso; show x", null)]
    [InlineData("set session authorization joe; show x", null)]
    [InlineData("set role none; show x", null)]
    [InlineData("reset session nonsense; show x", null)]
    [InlineData("reset; show x", null)]
    [InlineData("set; set local; reset my.; show x", null)]
    [InlineData("reset datestyle; select '\\'; show x", null, (int)LexerRules.Uncertain)]
    [InlineData("select '\\'; reset datestyle; show x'", null, (int)LexerRules.BackslashEscapes)]
    [InlineData("select '\\'; reset datestyle; show x", "select '\\'; reset datestyle; {DateStyle=German}show x")]
    [InlineData("select 'reset datestyle; show x'; show y", null)]
    [InlineData("", null)]
    public void Startup_values_are_restored_after_a_RESET_in_a_multi_statement_query(
        string sql,
        string? expected,
        int rules = 0
    )
    {
        var rewrite = ResetRewrite.Create(
            [.. Encoding.UTF8.GetBytes(sql), 0],
            (LexerRules)rules,
            s_startupParameters.Where(name => StartupRestore.IsAscii(s_startupParameters, name))
        );
        Assert.Equal(
            expected,
            rewrite is null
                ? null
                : InsertedSetRegex()
                    .Replace(Encoding.UTF8.GetString(rewrite.Sql), match =>
                        $"{{{match.Groups[2].Value}={match.Groups[3].Value}"
                        + $"{(match.Groups[1].Success ? " local" : "")}}}"
                    )
        );
    }

    [GeneratedRegex("SET (LOCAL )?\"(.*?)\" TO '(.*?)';")]
    private static partial Regex InsertedSetRegex();
}
