using System.Net;
using Dcp.Server.Pools;
using Dcp.Server.Takeover;
using Dcp.Simulation;

namespace Dcp.Tests.Simulation.Sharing;

/// <summary>
/// A second pooler that shares its limits with the world's, as after an online restart. The simulated network cannot
/// pass sockets on, so a client moves by connecting to <see cref="EndPoint"/>. The user alice must be in admin_users.
/// </summary>
internal sealed class NewProcess : IOldProcessConsole
{
    private readonly World _world;
    private readonly SimClient _console;
    private Task? _monitoring;

    internal NewProcess(World world, WorldOptions options)
    {
        (_world, _console) = (world, world.Login("alice", "pgbouncer"));
        var settings = options.Settings + $"\nlisten_addr = {EndPoint.Address}";
        var pools = world.StartSecondPooler(options with { Settings = settings }).Host.Pools;
        var clock = world.Network.TestReactor.Clock;
        OldProcessLimiter limiter = new(this, body => ShareTransfer.Apply(world.Pools, body));
        OldProcessMonitor monitor = new(1, "old", this, limiter, clock);
        (pools.OldServerSlots, world.Pools.IsHandingOver) = (monitor.Slots, true);
        MemoryTransport.RunInContext(world.Network.TestReactor, () => _monitoring = MonitorAsync(monitor, pools));
        world.Run();
    }

    internal IPEndPoint EndPoint { get; } = new(IPAddress.Parse("10.0.0.10"), 6432);

    /// <summary>All commands that the old process has got.</summary>
    internal List<string> Commands { get; } = [];

    internal void AssertRunning() => Assert.False(_monitoring!.IsCompleted, _monitoring.Exception?.ToString());

    public async Task<List<Dictionary<string, string>>> RunAsync(string command)
    {
        var response = await ExecuteAsync(command);
        Assert.Null(response.Error);
        return [.. response.Rows.Chunk(response.Columns.Count).Select(row => response.Columns.Zip(row).ToDictionary())];
    }

    public async Task<bool> TryRunAsync(string command) => (await ExecuteAsync(command)).Error is null;

    private async Task<SimResponse> ExecuteAsync(string command)
    {
        Commands.Add(command);
        _console.SendQuery(command);
        return (await _console.ReadResponseAsync())!;
    }

    private async Task MonitorAsync(OldProcessMonitor monitor, PoolSet pools)
    {
        await monitor.CountAsync(pools);
        for (var round = 0; !_console.IsClosed; round++)
        {
            monitor.Slots.MayExceedLimits = round >= 10;
            await monitor.CountIfDueAsync(pools);
            await _world.DelayAsync(0.05);
        }
    }
}
