namespace Dcp.Tests.Simulation;

/// <summary>The behavior that <c>defaults = pgbouncer</c> selects.</summary>
public sealed class PgBouncerModeTests
{
    private const string Settings = "defaults = pgbouncer\ndefault_pool_size = 1";

    [Fact]
    public async Task No_timer_sends_a_statement()
    {
        await using var world = World.Start($"{Settings}\nserver_check_delay = 3600");
        var client = world.Login();
        client.Execute("echo first");
        world.AdvanceSeconds(130);
        client.Execute("echo second");
        client.Close();
        world.AdvanceSeconds(130);

        Assert.Equal(["echo first", "echo second"], world.Database.Queries);
        world.AssertClean();
    }

    [Theory]
    [InlineData(";")]
    [InlineData("echo late")]
    public async Task A_waiting_request_stays_in_the_queue_even_if_it_is_canceled(string sql)
    {
        await using var world = World.Start(Settings);
        var (client, holder) = (world.Login(), world.Login());
        holder.Execute("begin");
        client.SendQuery(sql);
        world.Run();
        world.Cancel(client);
        world.AdvanceSeconds(0.1);
        Assert.Equal(0, client.ResponseCount);

        holder.Execute("commit");

        Assert.Null(client.ReadResponse().Error);
        Assert.Contains(sql, world.Database.Queries);
        world.AssertClean();
    }

    [Fact]
    public async Task An_abandoned_statement_frees_its_place_in_the_pool_at_once()
    {
        await using var world = World.Start(Settings);
        var (client, next) = (world.Login(), world.Login());
        client.SendQuery("sleep 5000");
        world.Run();
        client.Close();
        world.Run();

        Assert.Equal("next", next.Execute("echo next").Row);
        Assert.Equal(["sleep 5000", "echo next"], world.Database.Queries);
    }

    [Fact]
    public async Task An_unknown_startup_parameter_is_rejected()
    {
        await using var world = World.Start(Settings);
        var client = world.BeginLogin(parameters: ("work_mem", "8MB"));
        world.Run();

        Assert.Equal("unsupported startup parameter: work_mem", client.FatalError?.Message);
    }

    [Fact]
    public async Task Even_psql_waits_for_server_login_retry()
    {
        await using var world = World.Start(Settings);
        world.Database.Stop();
        var client = world.BeginLogin(parameters: ("application_name", "psql"));
        world.AdvanceSeconds(1);
        world.Database.Start();
        world.AdvanceSeconds(13);
        Assert.False(client.IsClosed || client.IsLoggedIn);

        world.AdvanceSeconds(2);

        Assert.True(client.IsLoggedIn);
    }
}
