using System.Text;
using Dcp.Server.PreparedStatements;

namespace Dcp.Tests.PreparedStatements;

public sealed class StatementTableTests
{
    private readonly StatementTable _table = new();

    [Fact]
    public void The_same_text_is_the_same_statement_and_has_one_name()
    {
        var statement = _table.Intern("select 1\0\0\0"u8, null);

        Assert.Same(statement, _table.Intern("select 1\0\0\0"u8, null));
        Assert.Equal("PGBOUNCER_1", Encoding.ASCII.GetString(statement.ServerName));
        Assert.Equal(1, _table.Count);
    }

    [Fact]
    public void Other_types_or_another_search_path_make_another_statement()
    {
        var statement = _table.Intern("select $1\0\0\0"u8, null);

        Assert.NotSame(statement, _table.Intern("select $1\0\0\u0001\0\0\0\u0017"u8, null));
        Assert.NotSame(statement, _table.Intern("select $1\0\0\0"u8, "mine"));
        Assert.Same(_table.Intern("select $1\0\0\0"u8, "mine"), _table.Intern("select $1\0\0\0"u8, "mine"));
    }

    [Fact]
    public void A_retired_statement_is_found_no_more()
    {
        var statement = _table.Intern("select * from t\0\0\0"u8, null);
        statement.IsRetired = true;
        var replacement = _table.Intern("select * from t\0\0\0"u8, null);

        Assert.NotSame(statement, replacement);
        Assert.Same(replacement, _table.Intern("select * from t\0\0\0"u8, null));
        _table.Sweep();
        Assert.Equal(1, _table.Count);
    }

    [Fact]
    public void After_a_change_of_the_schema_a_text_is_prepared_again()
    {
        var statement = _table.Intern("select * from t\0\0\0"u8, null);
        _table.OnSchemaChanged();

        Assert.NotSame(statement, _table.Intern("select * from t\0\0\0"u8, null));
    }

    [Fact]
    public void The_table_does_not_grow_with_statements_that_are_removed()
    {
        for (var i = 0; i < 100_000; i++)
        {
            _table.Intern(Encoding.ASCII.GetBytes($"select {i}\0\0\0"), null);
            if (i % 20_000 == 0)
                GC.Collect();
        }

        GC.Collect();
        _table.Sweep();
        Assert.InRange(_table.Count, 0, 100);
    }

    [Fact]
    public void Names_are_the_same_when_their_first_63_bytes_are()
    {
        ClientStatements statements = new(1, new StatementStore(new([])));
        var longNamedStatement = statements.Create(
            Encoding.ASCII.GetBytes(new string('n', 70)),
            _table.Intern("x\0\0\0"u8, null)
        );
        statements.Add(longNamedStatement);

        Assert.Same(longNamedStatement, statements.Find(Encoding.ASCII.GetBytes(new string('n', 63))));
        Assert.Null(statements.Find(Encoding.ASCII.GetBytes(new string('n', 62))));
        statements.Remove(longNamedStatement);
        Assert.Equal((0, 0L), (statements.Count, statements.SizeInBytes));
    }
}
