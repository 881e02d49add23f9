namespace Dcp.Tests.Simulation.Fuzz;

public sealed class ClientFuzzTests
{
    /// <summary>See <see cref="FuzzBudget"/> for how a failure is repeated.</summary>
    [Fact]
    public Task Corrupted_requests_affect_no_other_client() => FuzzRun.RunAsync(40_000, seed => new ClientFuzz(seed));
}
