using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;

namespace Dcp.Tests.Pools;

/// <summary>A web client has defined a setting that is tested for NULL, and a job has not.</summary>
public sealed class TaintMatcherTests
{
    private static readonly string[] s_tested = ["app.user"];

    [Fact]
    public void A_job_skips_a_tainted_server_and_a_web_client_prefers_it()
    {
        var pool = CreatePool(2);
        var servers = pool.OpenIdleServers(2);
        Taint(servers[1]);

        Assert.Same(servers[0], pool.Acquire(CreateJob()).Server);
        pool.Release(servers[0]);
        Assert.Same(servers[1], pool.Acquire(CreateWebClient()).Server);
    }

    [Fact]
    public void A_pool_with_room_opens_a_server_and_keeps_the_tainted_one()
    {
        var pool = CreatePool(2);
        Taint(pool.OpenIdleServers(1)[0]);

        Assert.Equal(PoolAction.Open, pool.Acquire(CreateJob()).Action);
        Assert.Equal(PoolAction.Wait, pool.DecideNext().Action);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_full_pool_replaces_exactly_one_server_for_a_job(bool isLimitShared)
    {
        var pool = CreatePool(isLimitShared ? 10 : 2);
        pool.SharedLimit.Max = isLimitShared ? 2 : 0;
        Array.ForEach(pool.OpenIdleServers(2), Taint);

        var close = pool.Acquire(CreateJob());
        Assert.Same(CloseReason.Tainted, close.CloseReason);
        Assert.Equal(PoolAction.Wait, pool.DecideNext().Action);
        pool.Close(close);
        Assert.Equal(PoolAction.Open, pool.DecideNext().Action);

        // The login is slow.
        pool.Now += 5000;
        Assert.Equal(PoolAction.Wait, pool.DecideNext().Action);
    }

    [Fact]
    public void A_web_client_waits_a_moment_before_it_spoils_the_server_of_jobs()
    {
        var pool = CreatePool(2);
        var servers = pool.OpenIdleServers(2);
        Taint(servers[1]);
        pool.Release(pool.Acquire(CreateJob()).Server!);
        Assert.Same(servers[1], pool.Acquire(CreateWebClient()).Server);

        var wait = pool.Acquire(CreateWebClient());
        Assert.Equal(PoolAction.Wait, wait.Action);
        Assert.True(wait.RetryDelay > TimeSpan.Zero);
        pool.Now += 100;
        Assert.Same(servers[0], pool.DecideNext().Server);
    }

    [Fact]
    public void Busy_web_clients_do_not_starve_a_job_whose_server_is_held()
    {
        var pool = CreatePool(2);
        var (_, server) = (pool.OpenServer(), pool.OpenServer());
        Taint(server);
        var (job, web) = (CreateJob(), CreateWebClient());
        pool.Acquire(job);
        pool.Acquire(web);
        Assert.Same(web, pool.Release(server).Client);

        pool.Now += 100;
        pool.Acquire(CreateWebClient());
        pool.Close(pool.Release(server));
        var opened = pool.DecideNext().Server!;
        pool.Scheduler.OnLoggedIn(opened);
        Assert.Same(job, pool.Release(opened).Client);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_server_from_another_process_is_replaced_only_if_its_probe_finds_a_taint(bool isTainted)
    {
        var pool = CreatePool(1);
        var server = pool.OpenIdleServers(1)[0];
        server.Taints.OnTakenOver();
        var job = CreateJob();

        Assert.Equal(PoolAction.Check, pool.Acquire(job).Action);
        Assert.Equal(s_tested, server.Taints.SettingsToProbe);
        if (isTainted)
            Taint(server);
        server.Taints.OnProbed();
        var decision = pool.Release(server);

        if (isTainted)
            Assert.Same(CloseReason.Tainted, pool.DecideNext().CloseReason);
        else
            Assert.Same(job, decision.Client);
    }

    [Fact]
    public void A_busy_server_from_another_process_is_probed_again_for_a_new_name()
    {
        var pool = CreatePool(1);
        var server = pool.OpenServer();
        server.Taints.OnTakenOver();
        server.Taints.SettingsToProbe = ["app.other"];
        server.Taints.OnProbed();
        pool.Acquire(CreateJob());
        pool.Acquire(CreateWebClient());
        pool.Now += 5000;

        Assert.Equal(PoolAction.MakeIdle, pool.Release(server).Action);
        Assert.Equal(PoolAction.Check, pool.DecideNext().Action);
        server.Taints.OnProbed();
        Assert.False(server.Taints.NeedsProbe(["app.other", .. s_tested]));
    }

    private static FakePool CreatePool(int size) =>
        new(
            PoolerSettings.Default with
            {
                DefaultPoolSize = size,
                ServerCheckDelay = TimeSpan.Zero,
                ServerCheckQuery = "",
            }
        );

    private static void Taint(PooledServer server)
    {
        server.MarkServed();
        server.Taints.OnSettingUsed("App.User");
    }

    private static Waiter CreateJob() => CreateClient(settings: 0);

    private static Waiter CreateWebClient() => CreateClient(settings: 1);

    private static Waiter CreateClient(UInt128 settings)
    {
        var client = FakePool.CreateWaiter();
        client.Tolerations = new() { TestedSettings = s_tested, Settings = settings };
        return client;
    }
}
