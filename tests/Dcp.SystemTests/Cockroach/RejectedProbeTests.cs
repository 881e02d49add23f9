using Dcp.SystemTests.Isolation;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cockroach;

/// <summary>A PostgreSQL with revoked rights stands for databases that refuse dcp's probes.</summary>
public sealed class RejectedProbeTests(PostgresFixture postgres)
{
    private const string SchemaWarning = "could not read the system catalogs";
    private const string StateWarning = "rejected dcp's session state query";
    private const string TenantSql = "select coalesce(current_setting('app.tenant', true), '')";

    [Theory]
    [InlineData("execute on function txid_current_snapshot(), age(xid)", 0, 0)]
    [InlineData("select on pg_proc", 1, 0)]
    [InlineData("select on pg_locks", 0, 1)]
    [InlineData("select on pg_proc, pg_locks", 1, 1)]
    public async Task Clients_stay_connected_and_isolated_and_the_rejection_is_logged_once(
        string privilege,
        int schemaWarnings,
        int stateWarnings
    )
    {
        var database = await postgres.CreateDatabaseAsync();
        await using (var admin = await postgres.ConnectAsync(database, Users.Admin))
            await admin.ExecuteAsync(
                "create function set_tenant(name text) returns text language sql as "
                    + $"$$ select set_config('app.tenant', name, false) $$; revoke {privilege} from public"
            );

        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("pool_mode", "transaction"), ("default_pool_size", 2))
        );
        for (var round = 0; round < 3; round++)
        {
            using var firstClient = await RawClient.LogInAsync(pooler.Port, database, Users.Trust);
            using var secondClient = await RawClient.LogInAsync(pooler.Port, database, Users.Trust);
            Assert.Equal(["acme"], await firstClient.QueryAsync("select set_tenant('acme')"));
            Assert.Equal([""], await secondClient.QueryAsync(TenantSql));
            Assert.Empty(await firstClient.QueryAsync("set app.tenant = 'blue'"));
            Assert.Empty(await firstClient.QueryAsync("do $$ begin execute reverse('1 tceles'); end $$"));
            Assert.Equal([""], await secondClient.QueryAsync(TenantSql));
            Assert.Equal(["blue"], await firstClient.QueryAsync(TenantSql));
            await firstClient.TerminateAsync();
            await secondClient.TerminateAsync();
        }

        Assert.Equal(0, await pooler.StopAsync(Signals.Int));
        Assert.Equal(schemaWarnings, pooler.Log.Split(SchemaWarning).Length - 1);
        Assert.Equal(stateWarnings, pooler.Log.Split(StateWarning).Length - 1);
    }
}
