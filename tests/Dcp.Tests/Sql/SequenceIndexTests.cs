using System.Text;
using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

public sealed class SequenceIndexTests
{
    private const uint OrdersOid = 30_000,
        NewOid = 40_000;

    private static readonly SchemaEffects s_schema = new TestSchema()
        .AddSerialTable("orders", OrdersOid)
        .AddSerialTable("items", OrdersOid + 1)
        .AddFunction("touch", "begin return new; end")
        .AddFunction("reorder", "begin insert into orders default values; end")
        .AddTrigger("items", "touch")
        .BuildEffects();

    [Theory]
    [InlineData("create unique index on items (lower(name))")]
    [InlineData("alter table items add rule text default 'x', add sequence int")]
    [InlineData("alter table items rename a to b")]
    [InlineData("alter table items add foreign key (a) references t2.orders on delete cascade")]
    [InlineData("alter sequence items_id_seq restart")]
    [InlineData("alter table orders add other serial")]
    [InlineData("create trigger t before insert on items for each row execute function touch()")]
    [InlineData("create or replace function touch() returns int language sql as 'select 1 from orders'")]
    [InlineData("create function f() returns table(a int) language sql as 'select reorder()'")]
    [InlineData("create domain price as int check (value > 0)")]
    [InlineData("create role guest")]
    [InlineData("do $$begin execute format('alter table %I.items add n int', 't' || 1); end$$")]
    public void A_change_that_leads_to_no_sequence_costs_a_write_nothing(string sql)
    {
        var sequences = FindAfter(sql);

        Assert.True(sequences is { IsListed: true, Named: [] });
        Assert.Equal([OrdersOid + 1], sequences.Oids);
    }

    [Theory]
    [InlineData("create table t2.items (id serial, a int references orders)")]
    [InlineData("alter table items alter id add generated always as identity")]
    [InlineData("create sequence s; alter table items alter id set default nextval('s'::regclass)")]
    public void A_new_sequence_makes_dcp_look_up_the_table_and_trust_the_others(string sql)
    {
        var sequences = FindAfter(sql);

        Assert.True(sequences is { IsListed: true, Named: [{ Name: { Schema: "T1", Name: "items" } }] });
        Assert.Equal((true, false), (sequences.MayContain(NewOid), sequences.MayContain(OrdersOid)));
    }

    [Theory]
    [InlineData("alter table items alter id set default nextval('orders_id_seq')")]
    [InlineData("alter table items alter id set default nextval('orders' || '_id_seq')")]
    [InlineData("alter table items add check (nextval('orders_id_seq') > 0)")]
    [InlineData("alter table orders rename to old; alter table old rename to items")]
    [InlineData("create table t2.items (like orders including all)")]
    [InlineData("create or replace view t2.items as table orders")]
    [InlineData("create rule r as on insert to items do (select 1; insert into orders default values)")]
    [InlineData("create trigger t after insert on items for each row execute function reorder()")]
    [InlineData("create or replace function touch() returns int language sql as 'select reorder()'")]
    [InlineData("create or replace function touch() returns int return nextval('orders_id_seq')")]
    [InlineData("create or replace function touch() returns int language plperl as 'x'")]
    [InlineData("alter function reorder rename to touch")]
    [InlineData("alter domain price set default nextval('orders_id_seq')")]
    [InlineData("do $$begin execute format('alter table %I add n serial', 't' || 1); end$$")]
    public void A_change_can_lead_a_write_to_another_table_s_sequence(string sql) =>
        Assert.True(FindAfter(sql).MayContain(OrdersOid));

    [Theory]
    [InlineData("alter table t# owner to app")]
    [InlineData("alter table t# add foreign key (a) references orders")]
    [InlineData("alter table items attach partition t# for values in (#)")]
    [InlineData("create domain d# as int check (f#(value))")]
    public void Ten_times_the_changes_allocate_at_most_fifteen_times_the_memory(string sql)
    {
        Assert.InRange(Measure(10_000), 0, 15 * Measure(1000));

        long Measure(int count)
        {
            SequenceIndex index = new(s_schema.Sequences!, []);
            var before = GC.GetAllocatedBytesForCurrentThread();
            for (var i = 0; i < count; i++)
            {
                var analysis = TestSchema.Analyze(sql.Replace("#", $"{i}", StringComparison.Ordinal), s_schema);
                index = index.With(Assert.Single(analysis.Details!.SchemaChanges));
            }

            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    [Fact]
    public void The_names_of_a_whole_migration_are_followed_in_linear_time_with_the_same_result()
    {
        var (index, mentions) = Migrate(100);
        var together = index.Find(mentions)!;
        var separately = mentions.Select(mention => index.Find([mention])).Aggregate(SequenceSet.Union)!;

        Assert.Contains(OrdersOid, together.Oids);
        Assert.Equal(separately.Oids.Order(), together.Oids.Order());
        Assert.Equal(separately with { Oids = together.Oids, Named = together.Named }, together);
        Assert.Equal(separately.Named.Length, together.Named.Length);
        Assert.InRange(Measure(1000), 0, 15 * Measure(100));

        static long Measure(int count)
        {
            var (index, mentions) = Migrate(count);
            var before = GC.GetAllocatedBytesForCurrentThread();
            index.Find(mentions);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    /// <summary>Each table's rule writes to the next, and the last one's to the orders.</summary>
    private static (SequenceIndex Index, HashSet<Mention> Mentions) Migrate(int count)
    {
        SequenceIndex index = new(s_schema.Sequences!, []);
        HashSet<Mention> mentions = [];
        for (var i = 1; i <= count; i++)
        {
            var sql =
                $"create rule r as on insert to t{i} do insert into {(i < count ? $"t{i + 1}" : "orders")} default values";
            index = index.With(Assert.Single(TestSchema.Analyze(sql, s_schema).Details!.SchemaChanges));
            mentions.UnionWith(
                WriteScan.Read(Encoding.UTF8.GetBytes($"insert into t{i} values (1)"), default).Mentions
            );
        }

        return (index, mentions);
    }

    private static SequenceSet FindAfter(string sql)
    {
        SequenceIndex index = new(s_schema.Sequences!, []);
        foreach (var change in TestSchema.Analyze(sql, s_schema).Details!.SchemaChanges)
            index = index.With(change);

        return WriteScan.Read("""insert into "T1".Items(a) values (1)"""u8, default).FindSequences(index)!;
    }
}
