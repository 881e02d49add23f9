using CsCheck;
using Dcp.Terminal;
using Dcp.Workload.Workloads.Script;

namespace Dcp.Tests.Workload.Script;

public sealed class ScriptParserTests
{
    [Fact]
    public void A_script_is_parsed_into_commands_with_line_numbers()
    {
        var commands = ScriptParser.Parse(
            "t.sql",
            """
            -- what pgbench runs when it is told nothing
            \set aid random(1, 100000 * :scale)
            \set delta \
                random(-5000, 5000)
            BEGIN;
            UPDATE pgbench_accounts
                SET abalance = abalance + :delta WHERE aid = :aid;
            \sleep 10 ms
            SELECT abalance FROM pgbench_accounts WHERE aid = :aid \gset got_
            END
            """
        );

        Assert.Equal([2, 3, 5, 6, 8, 9, 10], commands.Select(c => c.Line));
        Assert.Equal(["scale"], commands[0].RequiredVariables);
        var update = Assert.IsType<ScriptCommand.Sql>(commands[3]);
        Assert.Equal(["delta", "aid"], update.Variables);
        Assert.Equal(
            "UPDATE pgbench_accounts\n    SET abalance = abalance + $1 WHERE aid = $2",
            update.Statement.Sql.ReplaceLineEndings("\n")
        );
        Assert.Equal(TimeSpan.FromMilliseconds(1), Assert.IsType<ScriptCommand.Sleep>(commands[4]).Unit);
        Assert.Equal("got_", Assert.IsType<ScriptCommand.Sql>(commands[5]).VariablePrefix);
        Assert.Equal(TransactionBoundary.Ends, Assert.IsType<ScriptCommand.Sql>(commands[6]).Boundary);
    }

    [Theory]
    [InlineData("SELECT :a, :a", "SELECT $1, $2", "a", "a")]
    [InlineData("SELECT :a::int", "SELECT $1::int", "a")]
    [InlineData("SELECT f(x := 1, y => :b_1)", "SELECT f(x := 1, y => $1)", "b_1")]
    [InlineData("SELECT ':a', \":b\", $$:c$$, $x$ :d $$ ; $x$", "SELECT ':a', \":b\", $$:c$$, $x$ :d $$ ; $x$")]
    [InlineData("SELECT 'it''s :a', E'\\':a', :b", "SELECT 'it''s :a', E'\\':a', $1", "b")]
    [InlineData("SELECT E'a'';:a\\';' || :b", "SELECT E'a'';:a\\';' || $1", "b")]
    [InlineData("SELECT 1 -- :a ;\n, :b", "SELECT 1 -- :a ;\n, $1", "b")]
    [InlineData("SELECT 1 /* :a ; /* : */ ; */ , :b", "SELECT 1 /* :a ; /* : */ ; */ , $1", "b")]
    [InlineData("SELECT a[1:2], '12:30'", "SELECT a[1:2], '12:30'")]
    [InlineData("SELECT a$1, :größe", "SELECT a$1, $1", "größe")]
    [InlineData("SELECT (1; 2)", "SELECT (1; 2)")]
    public void Variables_become_parameters_except_in_quotes_and_comments(
        string sql,
        string expected,
        params string[] variables
    )
    {
        var command = Assert.IsType<ScriptCommand.Sql>(Assert.Single(ScriptParser.Parse("t.sql", sql + ";")));

        Assert.Equal(expected, command.Statement.Sql);
        Assert.Equal(variables, command.Variables);
    }

    [Theory]
    [InlineData("\\sleep 5", 5_000_000)]
    [InlineData("\\sleep 5 s", 5_000_000)]
    [InlineData("\\sleep 5ms", 5_000)]
    [InlineData("\\sleep 5 us", 5)]
    [InlineData("\\sleep 1.5 ms", 1_500)]
    public void A_sleep_is_in_seconds_by_default(string text, double microseconds)
    {
        var sleep = Assert.IsType<ScriptCommand.Sleep>(ScriptParser.Parse("t.sql", text + "\nselect 1;")[0]);

        Assert.Equal(microseconds, (sleep.Unit * sleep.Amount!.Value).TotalMicroseconds);
    }

    [Theory]
    [InlineData("", "t.sql:1: the script contains no SQL command")]
    [InlineData(
        "select 1;\n\\shell ls\n",
        "t.sql:2: \\shell is not supported; use \\set, \\sleep, \\gset, \\aset, \\if, \\elif, \\else, \\endif, \\startpipeline,"
    )]
    [InlineData("select 1;\n\\if 1\nselect 1;", "t.sql:2: \\if without a matching \\endif")]
    [InlineData("select 1;\n\\else", "t.sql:2: \\else without an \\if before it")]
    [InlineData("\\if 1\n\\else\n\\elif 2\n\\endif", "t.sql:3: \\elif cannot follow \\else; expected \\endif")]
    [InlineData("\\if\nselect 1;\n\\endif", "t.sql:1: expected a condition, as in \\if :balance > 0")]
    [InlineData("\\if 1 +\nselect 1;\n\\endif", "t.sql:1: unexpected end of expression '1 +'")]
    [InlineData("\\if 1\nselect 1;\n\\endif now", "t.sql:3: unexpected argument after \\endif")]
    [InlineData(
        "\\if 1\nbegin;\n\\endif\nend;",
        "t.sql:1: one branch of this \\if leaves a transaction open and another does not"
    )]
    [InlineData("\\startpipeline\nselect 1;", "t.sql:1: \\startpipeline without a matching \\endpipeline")]
    [InlineData(
        "\\startpipeline\nselect 1 \\gset\n\\endpipeline",
        "t.sql:2: only SQL commands, \\set and \\syncpipeline are allowed"
    )]
    [InlineData("select 1;\n\\syncpipeline", "t.sql:2: \\syncpipeline without a \\startpipeline before it")]
    [InlineData("select 1;\n\\endpipeline", "t.sql:2: \\endpipeline without a \\startpipeline before it")]
    [InlineData("\n\n\\shell ls\n", "t.sql:3: \\shell is not supported")]
    [InlineData("\\gset x\n", "t.sql:1: \\gset must follow a SQL command, in place of its semicolon")]
    [InlineData(
        "select 1\n\\set a 1\n",
        "t.sql:2: \\set is inside the SQL command that began on line 1; end that command with a semicolon"
    )]
    [InlineData("select 1 \\\n\n", "t.sql:1: \\ is inside the SQL command")]
    [InlineData("\\\n\n", "t.sql:1: \\ is not supported")]
    [InlineData("select 1 \\; select 2;", "t.sql:1: \\; is not allowed")]
    [InlineData("select 1 \\gset a b\n", "t.sql:1: \\gset a b is not allowed; expected \\gset or \\gset prefix")]
    [InlineData("\\set a\nselect 1;", "t.sql:1: \\set needs a name and an expression")]
    [InlineData(
        "\\set 1a 1\nselect 1;",
        "t.sql:1: invalid variable name '1a'; use letters, digits and _, and do not start with a digit"
    )]
    [InlineData("select 1;\n\\set a 1 +* 2\n", "t.sql:2: '* 2' is not allowed in an expression")]
    [InlineData("\\sleep\nselect 1;", "t.sql:1: \\sleep needs a number or a :variable")]
    [InlineData("\\sleep 5 minutes\nselect 1;", "t.sql:1: invalid time unit 'minutes'; expected us, ms or s")]
    [InlineData("\\sleep -5\nselect 1;", "t.sql:1: invalid sleep time '-5'")]
    [InlineData("select $1;", "t.sql:1: $1 is not allowed in a script; use a :variable")]
    [InlineData("copy t from stdin;", "t.sql:1: COPY is not allowed in a script; use INSERT")]
    [InlineData("select 'a;\n", "t.sql:1: unterminated quote '")]
    [InlineData("select 1;\nselect $q$ a;\n", "t.sql:2: unterminated quote $q$")]
    [InlineData("/* a", "t.sql:1: unterminated /* comment")]
    [InlineData(
        "select 1;\nbegin;\nselect 2;",
        "t.sql:2: the transaction that begins here is still open at the end of the script"
    )]
    [InlineData("begin;\nbegin;\nend;", "t.sql:2: the transaction that began on line 1 is still open")]
    [InlineData("select 1;\ncommit;", "t.sql:2: there is no transaction in progress to end here")]
    [InlineData("begin;\ncommit and chain;\n", "t.sql:2: AND CHAIN is not allowed")]
    public void Unsupported_commands_are_rejected_with_their_line(string text, string expectedError) =>
        Assert.StartsWith(
            expectedError,
            Assert.Throws<BadInputException>(() => ScriptParser.Parse("t.sql", text)).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void Savepoint_commands_do_not_end_a_transaction() =>
        ScriptParser.Parse("t.sql", "begin; savepoint a; rollback to savepoint a; release a; commit and no chain;");

    [Fact]
    public void Random_text_is_parsed_or_rejected_with_a_BadInputException() =>
        Gen.String[Gen.Char["\\:;'\"$-/*()\n aset1gbcommit"], 0, 60]
            .Seeded()
            .Sample(text =>
            {
                try
                {
                    ScriptParser.Parse("t.sql", text);
                }
                catch (BadInputException e)
                {
                    Assert.StartsWith("t.sql:", e.Message, StringComparison.Ordinal);
                }
            });
}
