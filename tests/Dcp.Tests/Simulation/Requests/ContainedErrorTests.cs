namespace Dcp.Tests.Simulation;

/// <summary>
/// A bug, or an operation that the host refuses, may only affect the connection in which it happens: no pool slot is
/// lost, and no other client notices.
/// </summary>
public sealed class ContainedErrorTests
{
    [Fact]
    public async Task An_exception_in_a_server_login_leaks_no_pool_slot()
    {
        await using var world = World.Start("default_pool_size = 1");
        var registry = world.Pooler.Host.Registry;
        var tls = registry.ServerTls;
        registry.ServerTls = null!;
        var client = world.BeginLogin();
        Assert.StartsWith("cannot log in to the database: ", client.FatalError?.Message, StringComparison.Ordinal);
        Assert.Equal(1, world.Log.Count(nameof(NullReferenceException)));

        registry.ServerTls = tls;
        world.AdvanceSeconds(20);
        Assert.Equal("fine", world.Login().Execute("echo fine").Row);
        Assert.Equal(1, registry.Databases.Single(database => database.Name == "app").ServerLimit.Count);
        Assert.All(world.Pools.GetTargets(registry.FindOrCreate("app")!).States, target =>
            Assert.Equal(1, target.ConnectionCount)
        );
    }

    [Fact]
    public async Task An_exception_while_collecting_from_all_sessions_reaches_the_caller()
    {
        await using var world = World.Start();
        var client = world.Login();
        var collectTask = world.Pooler.Host.CollectAsync<int>(_ => throw new InvalidOperationException("a fault"));
        world.Run();

        Assert.Equal("a fault", (await Assert.ThrowsAsync<InvalidOperationException>(() => collectTask)).Message);
        Assert.Equal("fine", client.Execute("echo fine").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task An_exception_in_a_client_s_session_disconnects_only_that_client()
    {
        await using var world = World.Start();
        var (one, two) = (world.Login(), world.Login());
        var faultySession = world.Pooler.Host.CancelKeys.Find(one.ProcessId, one.CancelKey.Span);
        world.Pooler.Host.StopSessions(Dcp.Server.Session.StopRequest.Killed, session =>
            session == faultySession ? throw new InvalidOperationException("a fault") : false
        );
        world.Run();

        Assert.Equal("internal error", one.FatalError?.Message);
        Assert.Equal("fine", two.Execute("echo fine").Row);
    }
}
