using Dcp.Server.Hosting;
using Dcp.Tests.Admin;

namespace Dcp.Tests.Hosting;

public sealed class ExtraListenersTests
{
    [Fact]
    public async Task A_reload_during_the_shutdown_opens_no_address_again()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var host = harness.Pooler.Host;
        var (config, _) = Dcp.Server.Config.ConfigLoader.LoadText(
            $"{PoolerHarness.BaseConfig}\n[frontend in]\nbind = 10.0.0.9:7000\nserver one = 10.0.0.1:5432",
            "t.ini"
        );
        ExtraListeners listeners = new(harness.Transport, harness.Pooler.Frontends, host);
        await listeners.StartAsync(config!, startsPaused: false, new ListenFailures(true, false, _ => { }));
        Assert.Single(listeners.All);

        await listeners.UnbindAsync();
        await listeners.ConfigureAsync(config!);

        Assert.Empty(listeners.All);
    }
}
