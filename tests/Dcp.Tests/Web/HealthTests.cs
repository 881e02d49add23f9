namespace Dcp.Tests.Web;

public sealed class HealthTests
{
    [Fact]
    public async Task The_process_is_unhealthy_while_an_event_loop_does_not_run()
    {
        await using var web = await WebHarness.StartAsync();

        // The simulated loop runs only when a test tells it to.
        var (status, body, _) = await web.GetAsync("/health");

        Assert.Equal((503, "an event loop is unresponsive\n"), (status, body));
    }
}
