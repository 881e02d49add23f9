using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Isolation;

/// <summary>In session pooling, a client has its startup parameters again after a function's RESET.</summary>
public sealed class SessionResetTests(PostgresFixture postgres)
{
    private const string ShowSql =
        "select current_user, current_setting('search_path'), current_setting('app.tenant'), current_setting('work_mem')";

    [Theory]
    [InlineData("set search_path = audit; reset search_path")]
    [InlineData("reset role")]
    [InlineData("reset app.tenant")]
    [InlineData("reset all")]
    [InlineData("reset all; set app.tenant = other; set work_mem = 999")]
    [InlineData("if random() > 1 then reset all; end if")]
    public Task A_startup_parameter_returns_after_the_call(string body) =>
        Scenario.AssertLikeDirectAsync(
            postgres.Server,
            $"""
            admin: create role $db role {Users.Trust}; create table notes (n int); grant all on notes to public
            admin: create function tidy() returns void language plpgsql as $$begin {body}; end$$
            admin: create function fire() returns trigger language plpgsql as $$begin perform public.tidy(); return null; end$$
            admin: create trigger fire after insert on notes execute function fire()
            a logs in with -c search_path=acme,public -c role=$db -c app.tenant=acme -c work_mem=7MB
            a: select tidy()
            a: {ShowSql}
            a: set search_path = mine, public; set app.tenant = mine
            a: select tidy() »
            a: {ShowSql}
            a: begin
            a: insert into notes values (1)
            a: {ShowSql}
            a: rollback
            a: {ShowSql}
            a: select tidy(), 1 / (random() * 0)::int
            a: {ShowSql}
            a disconnects
            b: select current_user, current_setting('search_path')
            """,
            settings: ("pool_mode", "session")
        );
}
