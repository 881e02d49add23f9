using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Takeover;

/// <summary>A restart forgets nothing that keeps writes away from a database or a host.</summary>
public sealed class InheritedStateTests(PostgresFixture postgres)
{
    [Theory]
    [InlineData("PAUSE app", "RESUME app")]
    [InlineData("SET TARGET app/127.0.0.1 STATE maint", "SET TARGET app/127.0.0.1 STATE ready")]
    [InlineData("SET TARGET app/127.0.0.1 WEIGHT 0", "SET TARGET app/127.0.0.1 WEIGHT 1")]
    public async Task Clients_keep_waiting_until_the_operator_lifts_the_restriction(string restrict, string lift)
    {
        await using ProcessChain chain = new();
        chain.Config.Databases["*"] = $"host=127.0.0.1 port={postgres.Port}";
        await chain.StartAsync();
        await using var client = await chain.Current.ConnectAsync();
        await chain.RunAsync(restrict);
        await chain.RunAsync("DISABLE postgres");

        await chain.RestartAsync();
        await chain.First.WaitForExitAsync();

        var query = client.ScalarAsync("select clock_timestamp()::text");
        var refusal = await Assert.ThrowsAsync<PostgresException>(() => chain.Current.ConnectAsync("postgres"));
        Assert.Contains("is disabled", refusal.Message, StringComparison.Ordinal);
        await chain.Current.WaitForConsoleAsync("SHOW CLIENTS", clients =>
            clients.Contains("|waiting|", StringComparison.Ordinal)
        );
        await using var direct = await postgres.ConnectAsync();
        var liftedAt = await direct.ScalarAsync("select clock_timestamp()::text");
        await chain.RunAsync(lift);
        Assert.Equal("True", await direct.ScalarAsync($"select '{await query}'::timestamptz > '{liftedAt}'"));
    }

    [Theory]
    [InlineData("session", "transaction")]
    [InlineData("transaction", "session")]
    public async Task A_client_keeps_its_state_although_the_pool_mode_has_changed(string before, string after)
    {
        await using ProcessChain chain = new();
        chain.Config.Databases["app"] = $"host=127.0.0.1 port={postgres.Port} pool_size=1";
        chain.Config.Settings["pool_mode"] = before;
        await chain.StartAsync();
        await using var client = await chain.Current.ConnectAsync();
        await client.ExecuteAsync("set lock_timeout = '7s'");
        await using NpgsqlCommand prepared = new("select current_setting('lock_timeout')", client);
        await prepared.PrepareAsync(TestContext.Current.CancellationToken);

        chain.Config.Settings["pool_mode"] = after;
        await chain.RestartAsync();
        await chain.First.WaitForExitAsync();

        Assert.Equal("7s", await prepared.ExecuteScalarAsync(TestContext.Current.CancellationToken));
        await using var other = await chain.Current.ConnectAsync();
        Assert.Equal("0", await other.ScalarAsync("show lock_timeout"));
    }

    [Fact]
    public async Task A_replaced_primary_is_used_after_neither_kind_of_restart()
    {
        await using var replaced = await PostgresServer.StartAsync(new() { Hba = PostgresOptions.HbaForStandbys });
        await using var promoted = await replaced.StartStandbyAsync();
        await promoted.PromoteAsync();
        await using ProcessChain chain = new();
        foreach (var check in (string[])["off", "tcp", "query check_user=postgres"])
        {
            chain.Config.Databases["app"] =
                $"host=127.0.0.1,127.0.0.1 port={replaced.Port},{promoted.Port} "
                + $"target_session_attrs=read-write check_timeout=60s check={check}";

            // The promoted host answers only after the replaced one has.
            promoted.Freeze(true);
            await using var pooler = await DcpProcess.StartAsync(chain.Config);
            var port = GetPortAsync(pooler);
            await pooler.WaitForConsoleAsync("SHOW TARGETS", targets =>
                targets.Contains("|primary|", StringComparison.Ordinal)
            );
            promoted.Freeze(false);
            Assert.Equal($"{promoted.Port}", await port);
        }

        await chain.StartAsync();
        await chain.Current.WaitForConsoleAsync("SHOW TARGETS", ShowsReplacement);
        await promoted.StopAsync();
        await chain.RestartAsync();

        Assert.True(ShowsReplacement((await chain.Current.ConsoleAsync("SHOW TARGETS")).Output));
    }

    private static bool ShowsReplacement(string targets) =>
        targets.Contains(" is the primary)", StringComparison.Ordinal);

    private static async Task<string?> GetPortAsync(PoolerProcess pooler)
    {
        await using var client = await pooler.ConnectAsync();
        return await client.ScalarAsync("select current_setting('port')");
    }
}
