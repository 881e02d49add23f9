using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

public sealed class SessionStepTests
{
    [Theory]
    [InlineData("set local search_path to a, \"B\"", "search_path =a, \"B\"")]
    [InlineData("SET LOCAL search_path = 'a' ; select 1", "search_path =a")]
    [InlineData("set local schema 'a'", "search_path =a")]
    [InlineData("set local time zone 'UTC'", "timezone =UTC")]
    [InlineData("set local session authorization bob", "session_authorization =bob")]
    [InlineData("set local role bob", "role =bob")]
    [InlineData("set local search_path to default", "search_path ?")]
    [InlineData("set search_path to a", "")]
    [InlineData("set transaction read only", "")]
    [InlineData("select set_config('search_path', 'a, b', true)", "search_path =a, b")]
    [InlineData("select pg_catalog.set_config('role'::text, $1::text, true) as x", "role $1")]
    [InlineData("select set_config($12, $3, true), set_config('a.b', '', true)", "$12 $3, a.b =")]
    [InlineData("select set_config('role', 'a', false)", "")]
    [InlineData("select set_config('role', 'a' || $1, true)", "role ?")]
    [InlineData("select set_config('role', lower('a'), true)", "role ?")]
    [InlineData("select set_config('role', 'a', true) where $1", "role ?")]
    [InlineData("select case when $1 then set_config('role', 'a', true) end", "role ?")]
    [InlineData("begin; set local role a; commit", "Begin, role =a, End")]
    [InlineData("start transaction; rollback to savepoint a; rollback", "Begin, RollbackToSavepoint, End")]
    [InlineData("savepoint a", "")]
    [InlineData("select 'set local role a'", "")]
    [InlineData("set local", "")]
    [InlineData("select set_config(", "? ?")]
    [InlineData("commit and chain; rollback and no chain", "End, Begin, End")]
    [InlineData("create procedure p() begin atomic select 1; end", "")]
    [InlineData("select set_config('a.b', 't'::bool::text, true)", "a.b ?")]
    [InlineData("select set_config('a.b', 'abc'::varchar(2), true)", "a.b ?")]
    [InlineData("select set_config('a.b', 17::text, 'on'::boolean)", "a.b =17")]
    [InlineData("select set_config('sort_mem', E'it\\'s', true)", "work_mem =it's")]
    public void Transaction_local_settings_are_recognised(string sql, string expected)
    {
        var steps = TestSchema.Analyze(sql).Steps.ToArray().Where(step => step.IsLocal.GetBoolean(default) != false);

        Assert.Equal(expected, string.Join(", ", steps.Select(Format)));
    }

    [Theory]
    [InlineData(0, 2, 3)]
    [InlineData(25, 2, 3)]
    [InlineData(16, 0, 3)]
    [InlineData(23, 0, 0)]
    public void A_set_config_parameter_is_tracked_only_if_its_type_preserves_the_text(
        byte typeOid,
        int valueParameter,
        int isLocalParameter
    )
    {
        byte[] parse =
        [
            .. "select set_config($1, $2::text, $3)\0"u8,
            0,
            3,
            0,
            0,
            0,
            25,
            0,
            0,
            0,
            typeOid,
            0,
            0,
            0,
            typeOid,
        ];
        var step = Assert.Single(SqlAnalysis.Analyze(parse, default, TestSchema.LenientEffects).Steps.ToArray());

        Assert.Equal(
            (1, valueParameter, isLocalParameter),
            (step.Name.ParameterNumber, step.Value.ParameterNumber, step.IsLocal.ParameterNumber)
        );
    }

    private static string Format(SessionStep step) =>
        step.Kind is StepKind.Set or StepKind.Reset
            ? $"{Format(step.Name, "")} {Format(step.IsUncertain ? default : step.Value, "=")}"
            : step.Kind.ToString();

    private static string Format(StepArgument value, string prefix) =>
        value.Text is { } text ? prefix + text
        : value.ParameterNumber > 0 ? $"${value.ParameterNumber}"
        : "?";
}
