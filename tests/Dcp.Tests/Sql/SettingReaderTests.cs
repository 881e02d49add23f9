using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

public sealed class SettingReaderTests
{
    [Theory]
    [InlineData("set work_mem = '5MB'", "work_mem", false)]
    [InlineData("SET SESSION work_mem TO 5000;", "work_mem", false)]
    [InlineData("set search_path to a, \"B c\", 'x;y' ; ; ", "search_path", false)]
    [InlineData("/* why */ set app.tenant='a''b' -- because", "app.tenant", false)]
    [InlineData("set \"App\".tenant.name = x", "App.tenant.name", false)]
    [InlineData("set work_mem to default", "work_mem", true)]
    [InlineData("set search_path = 'default'", "search_path", false)]
    [InlineData("reset work_mem", "work_mem", true)]
    [InlineData("RESET app.tenant;", "app.tenant", true)]
    [InlineData("reset all", null, true)]
    [InlineData("set time zone 'UTC'", "timezone", false)]
    [InlineData("set time zone local", "timezone", true)]
    [InlineData("set schema 'x'", "search_path", false)]
    [InlineData("reset time zone", "timezone", true)]
    public void A_standalone_SET_or_RESET_is_one_locally_answerable_step(string sql, string? name, bool isReset)
    {
        foreach (var text in (string[])[sql, sql + "\0", sql + "\0\0\0"])
        {
            var analysis = TestSchema.Analyze(text);
            var step = Assert.Single(analysis.Steps.ToArray());
            Assert.Equal((name, isReset), (step.Name.Text, step.Kind != StepKind.Set));
            Assert.Equal(isReset, analysis.MayReset);
            Assert.True(analysis.HasAny(SqlTraits.LocallyAnswerable));
        }
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("select 1", "")]
    [InlineData("set", "")]
    [InlineData("set work_mem", "")]
    [InlineData("set work_mem = '5MB'; select 1", "Set work_mem=5MB")]
    [InlineData("begin; set work_mem = '5MB'", "Begin, Set work_mem=5MB")]
    [InlineData("set local work_mem = '5MB'", "Set work_mem=5MB")]
    [InlineData("set transaction isolation level serializable", "")]
    [InlineData("set app. = 1", "")]
    [InlineData("reset", "")]
    [InlineData("discard plans", "")]
    [InlineData("discard all; select 1", "DiscardAll")]
    [InlineData("set app.a = 1, 2", "Set app.a")]
    [InlineData("set app.a = null", "Set app.a")]
    [InlineData("set app.a = 007", "Set app.a")]
    [InlineData("set app.a = E'\\x41'", "Set app.a")]
    [InlineData("set app.a from current", "Set app.a")]
    [InlineData("set time zone interval '1' hour", "Set timezone")]
    [InlineData("select set_config('a.b', 'c', false)", "Set a.b=c")]
    [InlineData("select pg_advisory_unlock_all(), 1", "")]
    public void Other_statements_are_not_locally_answerable(string sql, string steps) =>
        AssertSteps(sql, steps, isLocallyAnswerable: false);

    [Theory]
    [InlineData("set a.b = 1; set c = 2", "Set a.b=1, Set c=2")]
    [InlineData("set session authorization bob", "Set session_authorization=bob")]
    [InlineData("set session_authorization = bob", "Set session_authorization=bob")]
    [InlineData("set role = bob", "Set role=bob")]
    [InlineData("set role bob", "Set role=bob")]
    [InlineData("set names 'UTF8'", "Set client_encoding=UTF8")]
    [InlineData("set transaction_isolation = 'serializable'", "Set transaction_isolation=serializable")]
    [InlineData("set seed = 0.5", "Set seed=0.5")]
    [InlineData("set client_encoding = 'LATIN1'", "Set client_encoding=LATIN1")]
    [InlineData("reset client_encoding", "Reset client_encoding")]
    [InlineData("set größe = 1", "Set größe=1")]
    [InlineData("set search_path = 'a\\'; set work_mem = ' b'", "Set search_path=\"a\\\", Set work_mem= b")]
    [InlineData("reset role", "Reset role")]
    [InlineData("reset session authorization", "Reset session_authorization")]
    [InlineData("reset work_mem; reset all", "Reset work_mem, ResetAll")]
    [InlineData("discard ALL ;", "DiscardAll")]
    [InlineData(
        "SELECT pg_advisory_unlock_all();\nCLOSE ALL;\nUNLISTEN *;\nRESET ALL;",
        "UnlockAll, ReleaseObjects, UnlistenAll, ResetAll"
    )]
    [InlineData(
        "SET SESSION AUTHORIZATION DEFAULT;RESET ALL;CLOSE ALL;UNLISTEN *;SELECT "
            + "pg_advisory_unlock_all();DISCARD SEQUENCES;DISCARD TEMP",
        "Reset session_authorization, ResetAll, ReleaseObjects, UnlistenAll, UnlockAll, "
            + "DiscardSequences, ReleaseObjects"
    )]
    public void SET_statements_and_driver_resets_are_fully_described_by_their_steps(string sql, string steps) =>
        AssertSteps(sql, steps, isLocallyAnswerable: true);

    [Theory]
    [InlineData("set work_mem = '5MB'", "work_mem", "5MB")]
    [InlineData("SET SESSION sort_mem TO 5000", "work_mem", "5000")]
    [InlineData(
        "set search_path to A, \"B c\", 'x,y', \"$user\", 'user', 1",
        "search_path",
        "a, \"B c\", \"x,y\", \"$user\", \"user\", 1"
    )]
    [InlineData("set search_path = ''", "search_path", "\"\"")]
    [InlineData("set schema 'A'", "search_path", "\"A\"")]
    [InlineData("set datestyle = SQL, 'DMY'", "datestyle", "sql, DMY")]
    [InlineData("set time zone 'Europe/Berlin'", "timezone", "Europe/Berlin")]
    [InlineData("set time zone -7", "timezone", "-7")]
    [InlineData("set time zone 5.5", "timezone", "5.5")]
    [InlineData("set xml option document", "xmloption", "document")]
    [InlineData("set names 'LATIN1'", "client_encoding", "LATIN1")]
    [InlineData("set role none", "role", "none")]
    [InlineData("set session session authorization postgres", "session_authorization", "postgres")]
    [InlineData("set enable_seqscan to OFF", "enable_seqscan", "off")]
    [InlineData("set app.a = TRUE", "app.a", "true")]
    [InlineData("set app.a = -1.50", "app.a", "-1.50")]
    [InlineData("set app.a = 12345678901234567890", "app.a", "12345678901234567890")]
    [InlineData("set app.a = E'a\\\\b\\'c'", "app.a", "a\\b'c")]
    [InlineData("set app.a = $x$ü'$x$", "app.a", "ü'")]
    [InlineData("set session.a = \"B\"\"c\"", "session.a", "B\"c")]
    [InlineData("set local.a = ''", "local.a", "")]
    [InlineData("set session characteristics as transaction read only", "default_transaction_read_only", "on")]
    [InlineData(
        "set session characteristics as transaction isolation level repeatable read",
        "default_transaction_isolation",
        "repeatable read"
    )]
    public void A_value_has_the_form_that_set_config_takes(string sql, string name, string value) =>
        AssertSteps(sql, $"Set {name}={value}", isLocallyAnswerable: true);

    [Theory]
    [InlineData("select set_config('work_mem', null, false)", true)]
    [InlineData("do $$ begin perform set_config('work_mem', NULL::text, false); end $$", true)]
    [InlineData("select set_config('work_mem', null, true)", false)]
    [InlineData("select set_config('app.a', null, false)", false)]
    public void A_session_reset_of_a_built_in_setting_by_NULL_needs_a_full_settings_probe(
        string sql,
        bool needsFullProbe
    ) => Assert.Equal(needsFullProbe, TestSchema.Analyze(sql).AllEffects.HasFlag(StateEffects.AnySetting));

    private static void AssertSteps(string sql, string expected, bool isLocallyAnswerable)
    {
        var analysis = TestSchema.Analyze(sql);
        var steps =
            from step in analysis.Steps.ToArray()
            select $"{step.Kind} {step.Name.Text}".TrimEnd() + (step.Value.Text is { } value ? $"={value}" : "");

        Assert.Equal(expected, string.Join(", ", steps));
        Assert.Equal(isLocallyAnswerable, analysis.HasAny(SqlTraits.LocallyAnswerable));
    }
}
