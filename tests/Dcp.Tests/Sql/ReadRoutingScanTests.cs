using System.Text;
using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

/// <summary>Decisions by a statement's text whether a standby may run it.</summary>
public sealed class ReadRoutingScanTests
{
    private static readonly SchemaEffects s_schemaWithWriters = new TestSchema()
        .AddFunction("next_number", "begin update n set i = i + 1; end")
        .AddView("counted", "next_number")
        .BuildEffects(routesReads: true);

    [Theory]
    [InlineData("select 1")]
    [InlineData("SELECT a, count(*) FROM t WHERE b = 'insert' GROUP BY a;")]
    [InlineData("with x as (select * from t) select * from x order by 1")]
    [InlineData("values (1), (2)")]
    [InlineData("copy t to stdout")]
    [InlineData("copy (select * from t) to stdout with (format csv)")]
    [InlineData("select substring(a for 3), random() from t")]
    [InlineData("select * from pg_class")]
    public void A_plain_read_may_run_on_a_standby(string sql) => Assert.True(IsStandbyRead(sql));

    [Theory]
    [InlineData("insert into t values (1)")]
    [InlineData("with x as (delete from t returning *) select * from x")]
    [InlineData("select * from t for update")]
    [InlineData("select * from t FOR no key UPDATE skip locked")]
    [InlineData("select * from t for share")]
    [InlineData("select * into x from t")]
    [InlineData("select next_number()")]
    [InlineData("select nextval('s')")]
    [InlineData("select pg_advisory_lock(1)")]
    [InlineData("select * from counted")]
    [InlineData("select 1; insert into t values (1)")]
    [InlineData("copy t from stdin")]
    [InlineData("copy t to '/tmp/x'")]
    [InlineData("select * from pg_stat_activity")]
    [InlineData("select pg_backend_pid()")]
    [InlineData("select last_value from s")]
    [InlineData("show work_mem")]
    [InlineData("")]
    public void Any_other_statement_may_not_run_on_a_standby(string sql) => Assert.False(IsStandbyRead(sql));

    [Theory]
    [InlineData("begin read only", true, false, null)]
    [InlineData("START TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ ONLY;", true, false, true)]
    [InlineData("begin work isolation level read committed read write", false, false, false)]
    [InlineData("begin transaction isolation level serializable read only not deferrable", true, true, false)]
    [InlineData("begin", null, false, null)]
    [InlineData("begin; set transaction read only", true, false, null)]
    [InlineData("start transaction; set transaction isolation level repeatable read, read only;", true, false, true)]
    public void A_transaction_s_modes_are_read_from_its_BEGIN(
        string sql,
        bool? isReadOnly,
        bool isSerializable,
        bool? isRepeatable
    )
    {
        TransactionStart expected = new(isReadOnly, isSerializable, isRepeatable);
        Assert.Equal(expected, TransactionStart.Parse(Encoding.UTF8.GetBytes(sql)));
        // A separate SET TRANSACTION gives the same modes.
        if (!sql.Contains("set", StringComparison.Ordinal) && expected != default)
            Assert.Equal(expected, TransactionStart.ParseSet(Encoding.UTF8.GetBytes(ToSetTransaction(sql))));
    }

    private static string ToSetTransaction(string beginSql) =>
        "set transaction"
        + beginSql[beginSql.IndexOf(' ', StringComparison.Ordinal)..]
            .Replace(" work", "", StringComparison.OrdinalIgnoreCase)
            .Replace(" transaction", "", StringComparison.OrdinalIgnoreCase);

    [Theory]
    [InlineData("begin; select 1")]
    [InlineData("start")]
    [InlineData("select 1")]
    [InlineData("begin something")]
    [InlineData("begin; set transaction read only; select 1")]
    [InlineData("begin; set work_mem = '1MB'")]
    public void Anything_but_a_lone_BEGIN_is_not_parsed_as_a_transaction_start(string sql) =>
        Assert.Null(TransactionStart.Parse(Encoding.UTF8.GetBytes(sql)));

    [Theory]
    [InlineData("set transaction snapshot '00000003-0000001B-1'")]
    [InlineData("set transaction read only; select 1")]
    [InlineData("set session characteristics as transaction read only")]
    [InlineData("set transaction_read_only = on")]
    [InlineData("begin read only")]
    public void Anything_but_a_lone_SET_TRANSACTION_with_modes_is_not_parsed(string sql) =>
        Assert.Null(TransactionStart.ParseSet(Encoding.UTF8.GetBytes(sql)));

    [Fact]
    public void Texts_that_differ_only_in_values_have_the_same_fingerprint()
    {
        Assert.Equal(
            HashFingerprint("select f(1, 'a') from t"),
            HashFingerprint("SELECT f(234, 'b c')  from T -- now")
        );
        Assert.NotEqual(HashFingerprint("select f(1) from t"), HashFingerprint("select g(1) from t"));
    }

    [Theory]
    [InlineData("/* dcp: primary */ select 1", false)]
    [InlineData("-- from the shop\n /* dcp: standby */ select 1", null)]
    [InlineData("/*dcp:standby*/select 1", true)]
    [InlineData("/* controller=shop */ select 1", null)]
    public void A_leading_comment_may_choose_the_route(string sql, bool? expectedStandbyHint)
    {
        var rest = ReadRoutingScan.SkipLeadingComments(Encoding.UTF8.GetBytes(sql), out var hint);
        Assert.Equal(("select 1", expectedStandbyHint), (Encoding.UTF8.GetString(rest), hint));
    }

    private static bool IsStandbyRead(string sql) => TestSchema.Analyze(sql, s_schemaWithWriters).IsStandbyRead;

    private static ulong HashFingerprint(string sql) => ReadRoutingScan.HashFingerprint(Encoding.UTF8.GetBytes(sql));
}
