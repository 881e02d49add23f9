using Dcp.Server.Sql;
using Dcp.Tests.Conventions;
using static Dcp.Tests.Sql.TestSchema;

namespace Dcp.Tests.Sql;

public sealed class StatementReaderTests
{
    private static readonly SchemaEffects s_schema = new TestSchema()
        .AddFunction("locked", "begin perform pg_advisory_lock(n); end")
        .AddTrigger("jobs", "locked")
        .BuildEffects();

    /// <summary>A system test compares the list with the help of each version's psql.</summary>
    [Fact]
    public void Every_command_of_PostgreSQL_is_classified()
    {
        var commands = Repository.Read("tests/Dcp.Tests/Sql/commands.txt").Trim().Split('\n');
        Assert.Equal(["SCRUB"], commands.Append("SCRUB").Where(sql => Analyze(sql).HasAny(SqlTraits.UnknownCommand)));
    }

    [Theory]
    [InlineData("repack jobs", "vacuum full jobs")]
    [InlineData("repack (analyze) jobs (id) using index first", "vacuum (full, analyze) jobs (id)")]
    [InlineData("repack (verbose) others", "vacuum (full) others")]
    [InlineData("repack", "vacuum full")]
    public void Repack_counts_like_vacuum_full(string repack, string vacuum) =>
        Assert.Equal(
            Analyze(vacuum, s_schema) with
            {
                Details = null,
            },
            Analyze(repack, s_schema) with
            {
                Details = null,
            }
        );

    [Theory]
    [InlineData("repack")]
    [InlineData("wait")]
    public void A_variable_may_have_the_name_of_a_new_command(string name) =>
        Assert.Equal(StateEffects.AdvisoryLocks, Analyze($"do $$begin {name} := locked(); end$$", s_schema).AllEffects);

    [Theory]
    [InlineData("wait for lsn '0/1'", true)]
    [InlineData("WAIT /* a */ FOR LSN '0/1' WITH (TIMEOUT '1s', NO_THROW);;", true)]
    [InlineData("wait for lsn '0/1' with (mode 'STANDBY_REPLAY')", true)]
    [InlineData("wait for lsn '0/1' with (mode standby_replay)", true)]
    [InlineData("set statement_timeout = 9; wait for lsn '0/1'; reset statement_timeout", true)]
    [InlineData("wait for lsn '0/1' with (no_throw, MODE 'standby_flush')", false)]
    [InlineData("wait for lsn '0/1' with (\"mode\" standby_write)", false)]
    [InlineData("wait for lsn '0/1' with (mode $$primary_flush$$)", false)]
    [InlineData("wait for lsn '0/1'; select * from orders", false)]
    [InlineData("do $$begin wait for lsn '0/1'; end$$", false)]
    [InlineData("wait", false)]
    public void Only_a_wait_for_replay_promises_something_to_later_texts(string sql, bool expected) =>
        Assert.Equal(expected, Analyze(sql).HasAny(SqlTraits.WaitsForReplay));
}
