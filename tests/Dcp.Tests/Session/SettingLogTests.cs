using System.Text;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Sql;

namespace Dcp.Tests.Session;

public sealed class SettingLogTests
{
    private readonly SettingLog _log = new();

    [Theory]
    [InlineData("reset role", true, true)]
    [InlineData("set local role to default", true, false)]
    [InlineData("reset role; set local role clerk", false, true)]
    [InlineData("set local role to default; set local role to default", true, false)]
    [InlineData("select set_config('role', null, false), 1", true, true)]
    [InlineData("reset role; select set_config('role', 'clerk', false) where false", true, true)]
    public void A_local_change_counts_only_within_its_transaction(string sql, bool isResetWithin, bool isResetAfter)
    {
        Record(sql);

        Assert.Equal(isResetWithin, _log.MayHaveReset("role", Dialect.PostgreSql, includeLocal: true));
        Assert.Equal(isResetAfter, _log.MayHaveReset("role", Dialect.PostgreSql, includeLocal: false));
    }

    [Fact]
    public void A_restored_parameter_is_no_longer_reset()
    {
        Record("reset all");

        _log.OnRestored("app.tenant");

        Assert.False(_log.MayHaveReset("app.tenant", Dialect.PostgreSql, includeLocal: true));
        Assert.True(_log.MayHaveReset("app.user", Dialect.PostgreSql, includeLocal: true));
    }

    [Theory]
    [InlineData("set work_mem = 64", "Set", true, false)]
    [InlineData("set work_mem = 64", "Failed", false, false)]
    [InlineData("begin; set work_mem = 64", "Set", false, false)]
    [InlineData("begin; set work_mem = 64; commit", "Set, Committed", true, false)]
    [InlineData("begin; set work_mem = 64; rollback", "Set, RolledBack", false, true)]
    [InlineData("begin; savepoint s; set work_mem = 64; rollback to s; commit", "RolledBack, Committed", false, false)]
    [InlineData("set work_mem = 64; begin; rollback", "Set, RolledBack", false, false)]
    public void The_command_tags_decide_the_outcome(string sql, string events, bool hasSucceeded, bool isRolledBack)
    {
        Record(sql);

        _log.OnEvents(Enum.Parse<ServerEvents>(events));

        Assert.Equal((hasSucceeded, isRolledBack), (_log.HasSucceeded, _log.IsRolledBack(Dialect.PostgreSql)));
    }

    [Fact]
    public void A_rollback_to_a_savepoint_makes_local_values_unknown_until_the_transaction_ends()
    {
        Record("begin; set local timezone = 'UTC'");
        Assert.Equal("UTC", _log.ScopeValues["TimeZone"]);

        Record("rollback to s");
        Assert.Equal((0, false), (_log.ScopeValues.Count, _log.AreScopeValuesKnown));

        _log.OnTransactionEnded();
        Assert.True(_log.AreScopeValuesKnown);
    }

    [Fact]
    public void A_long_log_keeps_the_last_change_of_each_setting()
    {
        Record("reset role");
        for (var i = 1; i <= 5000; i++)
            Record($"set work_mem = {i}");

        Assert.InRange(_log.Changes.Length, 2, 1000);
        Assert.False(_log.IsIncomplete);
        Assert.Equal("5000", _log.FindLastSet("work_mem")?.Value);
        Assert.True(_log.MayHaveReset("role", Dialect.PostgreSql, includeLocal: false));
    }

    [Fact]
    public void A_log_with_too_many_settings_is_incomplete()
    {
        for (var i = 0; i < 5000; i++)
            Record($"set app.setting{i} = 1");

        Assert.InRange(_log.Changes.Length, 1, 1000);
        Assert.True(_log.IsIncomplete);
    }

    private void Record(string sql) =>
        _log.Record(
            SqlAnalysis.Analyze(Encoding.UTF8.GetBytes(sql), LexerRules.Standard, SchemaEffects.Untracked),
            bind: default,
            isBound: false,
            LexerRules.Standard,
            new ReplyQueue()
        );
}
