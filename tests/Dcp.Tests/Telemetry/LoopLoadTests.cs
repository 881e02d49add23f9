using Dcp.Net;
using Dcp.Server.Telemetry;
using Dcp.Tests.Simulation;

namespace Dcp.Tests.Telemetry;

public sealed class LoopLoadTests
{
    [Fact]
    public async Task A_saturated_loop_is_a_problem_that_names_the_setting_until_a_quiet_minute()
    {
        await using var world = World.Start();
        var (reactor, log) = (world.Pooler.Host.Reactors[0], world.Pooler.Log);
        LoopLoad load = new(reactor, reactorCount: 4, log);
        reactor.Post(load.Start);
        load.Record(0.8);
        Assert.Empty(log.Problems.All);

        load.Record(0.97);
        var problem = Assert.Single(log.Problems.Current);
        Assert.Equal("Event loop 0 is saturated: it used 97 % of a core for a minute.", problem.Summary);
        Assert.Contains("set reactors to more than 4", problem.Text, StringComparison.Ordinal);

        world.AdvanceSeconds(65);
        Assert.Empty(log.Problems.Current);
    }

    [Fact]
    public async Task A_reactor_knows_the_CPU_time_of_its_thread()
    {
        await using var transport = TransportFactory.Create(new TransportSettings { ReactorCount = 1 });
        TaskCompletionSource<TimeSpan> cpuTime = new(TaskCreationOptions.RunContinuationsAsynchronously);
        transport.Reactors[0].Post(() => cpuTime.SetResult(Reactor.Current!.ReadCpuTime()));
        Assert.InRange(await cpuTime.Task, TimeSpan.FromTicks(1), Environment.CpuUsage.TotalTime);
    }
}
