using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

/// <summary>Each routine lets its argument <c>name</c> or <c>n</c> choose SQL that changes the session.</summary>
public sealed class DynamicSqlTemplateTests
{
    [Theory]
    [InlineData("begin execute concat('select ', name); end")]
    [InlineData("begin execute format(name, 1); end")]
    [InlineData("begin execute format('select %1sL', name); end")]
    [InlineData("declare v text := name; begin execute v; end")]
    [InlineData("declare v text := 'select 1'; w alias for v; begin w := name; execute v; end")]
    [InlineData("declare v int; begin declare v text := name; begin execute 'select ' || v; end; end")]
    public void SQL_that_a_caller_can_choose_is_unknown(string body) => AssertUnknown(body);

    [Theory]
    [InlineData("select set_config(''a.b'', ''1'', ", " true ) , ( 1, 1, ", " false )", "v")]
    [InlineData("select 1 ", " , %L ", " , %s ", "format(v, name, '1')")]
    public void An_optional_part_that_shifts_arguments_makes_the_SQL_unknown(
        string start,
        string optional,
        string end,
        string expression
    ) =>
        AssertUnknown(
            $"declare v text := '{start}'; begin if n > 0 then v := v || '{optional}'; end if; v := v || '{end}'; "
                + $"execute {expression}; end"
        );

    private static void AssertUnknown(string body)
    {
        var analysis = TestSchema.Analyze("select f()", new TestSchema().AddFunction("f", body).BuildEffects());

        Assert.Equal(StateEffects.Unknown, analysis.AllEffects & StateEffects.Unknown);
    }
}
