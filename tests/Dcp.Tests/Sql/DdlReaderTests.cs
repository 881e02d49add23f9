using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

public sealed class DdlReaderTests
{
    private static readonly SchemaEffects s_schema = new TestSchema()
        .AddFunction("noisy", "begin listen a; end")
        .BuildEffects();

    [Theory]
    [InlineData("create table if not exists s.a (b int references c)", "a c", "None")]
    [InlineData("alter table only a rename to b", "a b", "None")]
    [InlineData("create index i on a (lower(b))", "a", "None")]
    [InlineData("create trigger x after insert on a for each row execute function noisy()", "a", "Unknown")]
    [InlineData("create or replace view a as select noisy()", "a", "Unknown")]
    [InlineData("create function a() returns int language sql as 'select 1'", "a", "None")]
    [InlineData("create function a() returns void language plpgsql as 'begin listen b; end'", "a", "Unknown")]
    [InlineData("create function a() returns int language c as 'library'", "a", "Unknown")]
    public void A_DDL_statement_reports_the_objects_it_changes_and_their_effects(
        string sql,
        string targets,
        string effects
    )
    {
        var change = Assert.Single(TestSchema.Analyze(sql, s_schema).Details!.SchemaChanges);

        Assert.Equal(targets.Split(' ').Select(NameKey.From).Order(), change.TargetKeys.Order());
        Assert.Equal(effects, change.Effects.ToString());
    }

    [Theory]
    [InlineData("create view a as select noisy()")]
    [InlineData("create view a as select fresh()")]
    [InlineData("create temp view a as select noisy()")]
    [InlineData("create function pg_temp.a() returns void language sql as 'listen b'")]
    public void A_schema_change_makes_only_its_targets_effects_unknown(string sql)
    {
        var analysis = TestSchema.Analyze(sql, s_schema);
        var changedSchema = s_schema.With(Assert.Single(analysis.Details!.SchemaChanges));

        Assert.Equal(StateEffects.Unknown, TestSchema.Analyze("select * from a", changedSchema).IndirectEffects);
        Assert.True(TestSchema.Analyze("select * from b", changedSchema).IsPlain);
    }

    [Theory]
    [InlineData("create temp table a (b int)", "TempObjects")]
    [InlineData("create table pg_temp.a (b int)", "TempObjects")]
    [InlineData(
        "CREATE OR REPLACE FUNCTION pg_temp.testfunc(OUT response \"users\", OUT "
            + "sequelize_caught_exception text) RETURNS RECORD AS $func_1$ BEGIN INSERT INTO "
            + "\"users\" (\"id\") VALUES (DEFAULT) RETURNING * INTO response; EXCEPTION WHEN "
            + "unique_violation THEN GET STACKED DIAGNOSTICS sequelize_caught_exception = "
            + "PG_EXCEPTION_DETAIL; END $func_1$ LANGUAGE plpgsql; SELECT (testfunc.response).\"id\" "
            + "FROM pg_temp.testfunc(); DROP FUNCTION IF EXISTS pg_temp.testfunc();",
        "TempObjects, ReleasesState"
    )]
    public void Creating_a_temporary_object_is_not_a_schema_change(string sql, string effects)
    {
        var analysis = TestSchema.Analyze(sql, s_schema);

        Assert.Equal(effects, analysis.AllEffects.ToString());
        Assert.False(analysis.HasAny(SqlTraits.ChangesSchema));
    }
}
