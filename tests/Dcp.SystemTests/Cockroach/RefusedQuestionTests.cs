using Dcp.SystemTests.Isolation;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cockroach;

/// <summary>A PostgreSQL with revoked rights stands for databases that refuse dcp's questions.</summary>
public sealed class RefusedQuestionTests(PostgresFixture postgres)
{
    private const string Catalogue = "could not read the system catalogs";
    private const string State = "rejected dcp's session state query";
    private const string Tenant = "select coalesce(current_setting('app.tenant', true), '')";

    [Theory]
    [InlineData("execute on function txid_current_snapshot(), age(xid)", 0, 0)]
    [InlineData("select on pg_proc", 1, 0)]
    [InlineData("select on pg_locks", 0, 1)]
    [InlineData("select on pg_proc, pg_locks", 1, 1)]
    public async Task Clients_stay_connected_and_apart_and_the_log_says_it_once(string right, int catalogue, int state)
    {
        var database = await postgres.CreateDatabaseAsync();
        await using (var admin = await postgres.ConnectAsync(database, Users.Admin))
            await admin.ExecuteAsync(
                "create function set_tenant(name text) returns text language sql as "
                    + $"$$ select set_config('app.tenant', name, false) $$; revoke {right} from public"
            );

        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("pool_mode", "transaction"), ("default_pool_size", 2))
        );
        for (var round = 0; round < 3; round++)
        {
            using var one = await RawClient.LogInAsync(pooler.Port, database, Users.Trust);
            using var two = await RawClient.LogInAsync(pooler.Port, database, Users.Trust);
            Assert.Equal(["acme"], await one.AskAsync("select set_tenant('acme')"));
            Assert.Equal([""], await two.AskAsync(Tenant));
            Assert.Empty(await one.AskAsync("set app.tenant = 'blue'"));
            Assert.Empty(await one.AskAsync("do $$ begin execute reverse('1 tceles'); end $$"));
            Assert.Equal([""], await two.AskAsync(Tenant));
            Assert.Equal(["blue"], await one.AskAsync(Tenant));
            await one.LeaveAsync();
            await two.LeaveAsync();
        }

        Assert.Equal(0, await pooler.StopAsync(Signals.Int));
        Assert.Equal(catalogue, pooler.Log.Split(Catalogue).Length - 1);
        Assert.Equal(state, pooler.Log.Split(State).Length - 1);
    }
}
