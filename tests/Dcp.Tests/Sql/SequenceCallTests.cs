using System.Text;
using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

public sealed class SequenceCallTests
{
    [Theory]
    [InlineData("SELECT LASTVAL()", "LASTVAL()")]
    [InlineData("select pg_catalog . currval( 'a' :: regclass ), 1", "pg_catalog . currval( 'a' :: regclass )")]
    [InlineData("select * from t where a in (lastval(), currval('s'))", "lastval() currval('s')")]
    [InlineData("select currval(name), currval(f($1, 'it''s')) from t", "currval(name) currval(f($1, 'it''s'))")]
    [InlineData("begin;; insert into t values (1, currval('grün')); commit", "currval('grün')")]
    [InlineData("select * from (select 1, lastval()) x", "lastval()")]
    [InlineData("select 'lastval()', lastval -- currval('s')", "")]
    [InlineData("select * from lastval()", "")]
    [InlineData("select lastval() from t, currval('s')", "")]
    [InlineData("select * from (select 1 where true) x, currval('s')", "")]
    [InlineData("delete from t using currval('s')", "")]
    [InlineData("select mine.lastval()", "")]
    [InlineData("begin; declare c cursor for select lastval()", "")]
    [InlineData("create function f() returns int8 begin atomic select 1; select lastval(); end", "")]
    [InlineData("discard sequences; select lastval()", "")]
    [InlineData("call p(lastval())", "")]
    [InlineData("select currval('s' || lastval())", "")]
    [InlineData("select currval('s', 1)", "")]
    [InlineData("select lastval(1)", "")]
    [InlineData("select currval('s'", "")]
    public void Calls_are_found_only_if_a_subquery_can_replace_each(string sql, string expected)
    {
        var bytes = Encoding.UTF8.GetBytes(sql);

        var calls = SequenceCall.FindAll(bytes, default).Select(call => Encoding.UTF8.GetString(bytes[call.Span]));

        Assert.Equal(expected, string.Join(' ', calls));
    }

    [Theory]
    [InlineData("select NEXTVAL('Orders_id_seq')", "orders_id_seq", false)]
    [InlineData("nextval('\"a\".\"b\"'::text::regclass)", "b", false)]
    [InlineData("execute 'select setval(''s'', 1)'", "s", true)]
    [InlineData("select nextval('s' || tenant)", null, false)]
    [InlineData("select \"setval\"($1, 1)", null, true)]
    public void An_advance_names_its_sequence_or_may_mean_any(string sql, string? name, bool isSetval) =>
        Assert.Equal(
            [(name is null ? NameKey.AnyName : NameKey.From(name), isSetval)],
            SequenceAdvance.FindAll(sql).Select(call => (call.Key, call.IsSetval))
        );
}
