using Dcp.Server.Notifications;

namespace Dcp.Tests.Simulation.Notifications;

/// <summary>A burst of notifications waits in the database for as long as the listeners make progress.</summary>
[WholeMessages("A burst has megabytes")]
public sealed class NotificationBurstTests
{
    private static readonly string[] s_payloads =
    [
        .. Enumerable.Range(0, 1200).Select(i => $"{i}".PadRight(7000, 'x')),
    ];

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Equally_slow_listeners_get_everything_in_order_with_bounded_memory(int reactorCount)
    {
        await using var world = World.Start(new WorldOptions { ReactorCount = reactorCount });
        SimClient[] listeners = [Listen(world, isPaused: true), Listen(world, isPaused: true)];
        SendBurst(world);

        for (var second = 0; second < 200; second++)
        {
            Assert.InRange(world.Pooler.Host.Memory.UsedBytes, 0, 4 * Subscription.MaxQueuedBytes);
            ReadSlowly(world, listeners);
        }

        Assert.All(listeners, AssertComplete);
        Array.ForEach(listeners, listener => listener.ResumeReading());
        world.AssertClean();
    }

    [Theory]
    [InlineData(false, 10)]
    [InlineData(true, 30)]
    public async Task A_listener_delays_a_faster_one_only_for_a_while(bool readsSlowly, int seconds)
    {
        await using var world = World.Start();
        var (fast, slow) = (Listen(world), Listen(world, isPaused: true));
        SendBurst(world);

        for (var second = 1; second < seconds; second++)
            ReadSlowly(world, readsSlowly ? [slow] : []);
        Assert.InRange(fast.Notifications.Count, 1, s_payloads.Length - 1);
        world.AdvanceSeconds(2);

        AssertComplete(fast);
        slow.ResumeReading();
        world.Run();
        Assert.Equal("54000", slow.FatalError?.SqlState);
        world.AssertClean();
    }

    [Fact]
    public async Task A_listener_that_leaves_releases_the_others_at_once()
    {
        await using var world = World.Start();
        var (fast, slow) = (Listen(world), Listen(world, isPaused: true));
        SendBurst(world);
        slow.Abort();
        world.Run();

        AssertComplete(fast);
        world.AssertClean();
    }

    [Fact]
    public async Task A_new_channel_waits_for_a_backlog_beyond_the_connect_timeout()
    {
        await using var world = World.Start("server_connect_timeout = 2");
        var (slow, late) = (Listen(world, isPaused: true), world.Login());
        SendBurst(world);
        late.SendQuery("listen b");
        world.AdvanceSeconds(7);
        slow.ResumeReading();
        world.Run();
        world.Login().Execute("notify b, 'late'");

        AssertComplete(slow);
        Assert.Equal("late", Assert.Single(late.Notifications).Payload);
        Assert.Equal(0, world.PoolStats().ActiveCount);
        world.AssertClean();
    }

    [Fact]
    public async Task One_notification_reaches_many_listeners_over_several_turns()
    {
        await using var world = World.Start("max_client_conn = 500");
        SimClient[] listeners = [.. Enumerable.Range(0, 400).Select(_ => Listen(world))];
        List<long> turns = [];
        foreach (var listener in listeners)
            listener.OnInput = () => turns.Add(world.Pooler.Host.Reactors[0].TurnCount);
        world.Login().Execute("notify a, 'all'");

        Assert.All(listeners, listener => Assert.Single(listener.Notifications));
        Assert.InRange(turns.CountBy(turn => turn).Max(pair => pair.Value), 1, 128);
    }

    private static SimClient Listen(World world, bool isPaused = false)
    {
        var listener = world.Login();
        listener.Execute("listen a");
        if (isPaused)
            listener.PauseReading();
        return listener;
    }

    private static void SendBurst(World world)
    {
        var sender = world.Login();
        foreach (var payload in s_payloads)
            sender.Execute($"notify a, '{payload}'");
    }

    /// <summary>Reads what has arrived, which is about 64 kB, and lets a second pass.</summary>
    private static void ReadSlowly(World world, SimClient[] listeners)
    {
        foreach (var listener in listeners)
        {
            listener.ResumeReading();
            listener.PauseReading();
        }

        world.AdvanceSeconds(1);
    }

    private static void AssertComplete(SimClient listener) =>
        Assert.Equal(s_payloads, listener.Notifications.Select(notification => notification.Payload));
}
