using System.Text;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Sql;

namespace Dcp.Tests.Session;

public sealed class ResetTextTests
{
    [Theory]
    [InlineData("reset role", true)]
    [InlineData("RESET \"role\";", true)]
    [InlineData("reset session authorization", true)]
    [InlineData("reset session_authorization", true)]
    [InlineData("set role to default", true)]
    [InlineData("set session role = default", true)]
    [InlineData("set local role to default", true)]
    [InlineData("set session authorization default", true)]
    [InlineData("set session_authorization to default", true)]
    [InlineData("discard all", true)]
    [InlineData("set role none; reset role", true)]
    [InlineData("reset role; set work_mem to default", true)]
    [InlineData("reset role; set role none", false)]
    [InlineData("reset role; set session authorization joe", false)]
    [InlineData("set role none", false)]
    [InlineData("set role 'default'", false)]
    [InlineData("reset all", false)]
    [InlineData("reset roles", false)]
    [InlineData("set work_mem to default", false)]
    [InlineData("select 'reset role'", false)]
    [InlineData("reset", false)]
    [InlineData("set", false)]
    [InlineData("", false)]
    public void The_last_role_change_decides_whether_the_role_was_reset(string sql, bool isRoleReset)
    {
        SettingLog log = new();
        var analysis = SqlAnalysis.Analyze(Encoding.UTF8.GetBytes(sql), LexerRules.Standard, SchemaEffects.Untracked);

        log.Record(analysis, bind: default, isBound: false, LexerRules.Standard, new ReplyQueue());

        Assert.Equal(isRoleReset, log.MayHaveReset("role", Dialect.PostgreSql, includeLocal: true));
    }

    [Theory]
    [InlineData("select 1; /* so */ RESET x", true)]
    [InlineData("set x to default", true)]
    [InlineData("set time zone local", true)]
    [InlineData("set names default", true)]
    [InlineData("select ';discard all'", false)]
    [InlineData("set x = 'default'", false)]
    [InlineData("set local x = 1", false)]
    [InlineData("set transaction read only", false)]
    public void SQL_that_may_reset_a_setting_is_detected(string sql, bool mayReset) =>
        Assert.Equal(
            mayReset,
            SqlAnalysis.Analyze(Encoding.UTF8.GetBytes(sql), LexerRules.Standard, SchemaEffects.Untracked).MayReset
        );
}
