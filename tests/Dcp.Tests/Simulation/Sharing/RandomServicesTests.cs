using CsCheck;
using Dcp.SystemTests.Support;

namespace Dcp.Tests.Simulation.Sharing;

/// <summary>Random services under random limits: see <see cref="ServicesRun"/> and <see cref="ProgressRun"/>.</summary>
[Trait("Category", "Long")]
public sealed class RandomServicesTests
{
    [Fact]
    public Task Limits_hold_and_no_pool_starves_at_a_bounded_cost() =>
        Gen.Int[0, 999_999].Seeded().SampleAsync(ServicesRun.RunAsync, iter: Effort.Scale(60), threads: 1);

    [Fact]
    public Task A_job_that_fits_the_limit_finishes_beside_neighbours_that_only_poll() =>
        Gen.Int[0, 999_999]
            .Seeded()
            .SampleAsync(seed => new ProgressRun(seed).RunBesidePollersAsync(), iter: Effort.Scale(100), threads: 1);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_leak_or_a_slow_API_stops_no_connected_neighbour(bool isLeak) =>
        Assert.AllAsync(Enumerable.Range(0, Effort.Scale(20)), seed =>
            new ProgressRun(seed).RunBesideFailureAsync(isLeak)
        );

    [Fact]
    public Task Old_workers_get_the_whole_limit_although_other_clients_lengthen_their_queue() =>
        new ProgressRun(474750).RunThroughRestartAsync();

    [Fact]
    public Task An_online_restart_stops_no_service() =>
        Gen.Int[0, 999_999]
            .Seeded()
            .SampleAsync(seed => new ProgressRun(seed).RunThroughRestartAsync(), iter: Effort.Scale(40), threads: 1);
}
