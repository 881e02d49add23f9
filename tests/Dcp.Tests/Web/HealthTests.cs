namespace Dcp.Tests.Web;

public sealed class HealthTests
{
    [Theory]
    [InlineData("/health")]
    [InlineData("/ready")]
    public async Task A_check_fails_while_an_event_loop_does_not_run(string path)
    {
        await using var web = await WebHarness.StartAsync();
        var host = web.Harness.Pooler.Host;
        host.Reactors[0].Post(host.LoopDelays[0].Start);
        web.Harness.Transport.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(200, (await web.GetAsync(path)).Status);

        // The simulated loop runs only when a test tells it to.
        var clock = (Dcp.Simulation.MemoryClock)host.Reactors[0].Clock;
        clock.MoveTo(clock.GetTimestamp() + (3 * clock.TimestampFrequency));
        var (status, body, _) = await web.GetAsync(path);

        Assert.Equal((503, "an event loop is unresponsive\n"), (status, body));
    }
}
