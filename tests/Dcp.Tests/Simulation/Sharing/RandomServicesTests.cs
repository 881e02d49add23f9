using CsCheck;
using Dcp.SystemTests.Support;

namespace Dcp.Tests.Simulation.Sharing;

/// <summary>Random services under random limits that cross: see <see cref="ServicesRun"/>.</summary>
[Trait("Category", "Long")]
public sealed class RandomServicesTests
{
    [Fact]
    public Task Limits_hold_and_no_pool_starves_at_a_bounded_cost() =>
        Gen.Int[0, 999_999].Seeded().SampleAsync(ServicesRun.RunAsync, iter: Effort.Scale(60), threads: 1);
}
