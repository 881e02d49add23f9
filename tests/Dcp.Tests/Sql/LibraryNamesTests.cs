using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

public sealed class LibraryNamesTests
{
    private static readonly SchemaEffects s_schema = new TestSchema()
        .AddFunction("graph", "begin load 'age'; end")
        .AddFunction("explained", "begin load 'auto_explain'; perform graph(); end")
        .AddFunction("computed", "begin execute format('load %L', name); end")
        .AddTrigger("edges", "graph")
        .BuildEffects();

    [Theory]
    [InlineData("load 'age'", "age", true)]
    [InlineData("load '$libdir/plugins/age.so'", "pgaudit , age ", true)]
    [InlineData("load $$age.so$$; load 'a, b'", "\"a, b\",\"$libdir/age\"", true)]
    [InlineData("load '/pg/bin/../lib/age.so'", "age", true)]
    [InlineData("load 'age'", "/pg/lib/age.so", true)]
    [InlineData("load '/opt/age'", "/opt/age.so", true)]
    [InlineData("insert into edges values (1)", "age", true)]
    [InlineData("select explained()", "age,auto_explain", true)]
    [InlineData("select explained()", "auto_explain", false)]
    [InlineData("select graph(), computed('other')", "age", false)]
    [InlineData("load '/opt/age'", "age", false)]
    [InlineData("load 'AGE'", "age", false)]
    [InlineData("load 'age'", "page", false)]
    [InlineData("load 'age'; load 'other'", "age", false)]
    [InlineData("load 'age'\n'nt'", "age,\"\"", false)]
    public void A_text_loads_nothing_new_only_if_the_list_has_each_library(string sql, string list, bool expected) =>
        Assert.Equal(
            expected,
            LibraryNames.AreAllIn(TestSchema.Analyze(sql, s_schema).Details!.Libraries, list, "/pg/lib")
        );

    [Fact]
    public void Too_many_names_become_unknown() =>
        Assert.Same(
            LibraryNames.Unknown,
            Enumerable.Range(0, 100).Select(number => (string[])[$"{number}"]).Aggregate(LibraryNames.Union)
        );
}
