using Dcp.Cluster;
using Dcp.Lab.Experiment;

namespace Dcp.Tests.Cluster;

public sealed class ExperimentCapacityTests
{
    [Theory]
    [InlineData(96, 1024, 64, 3, 80, 20)]
    [InlineData(96, 80, 64, 3, 80, 20)]
    [InlineData(96, 1024, 8, 3, 80, 8)]
    [InlineData(96, 1024, 64, 0, 1024, 20)]
    [InlineData(20, 2, 64, 3, 2, 1)]
    public void A_refusal_names_sizes_that_fit(int free, int clients, int pool, int rounds, int newClients, int newPool)
    {
        ExperimentOptions options = new()
        {
            Clients = clients,
            PoolSize = pool,
            Rounds = rounds,
        };

        var error = Assert.Throws<ClusterInputException>(() => ExperimentCapacity.Check(options, free));

        Assert.EndsWith($"use --clients {newClients} --pool-size {newPool}", error.Message, StringComparison.Ordinal);
        ExperimentCapacity.Check(options with { Clients = newClients, PoolSize = newPool }, free);
    }

    [Fact]
    public void A_full_database_needs_a_higher_limit()
    {
        var error = Assert.Throws<ClusterInputException>(() => ExperimentCapacity.Check(new(), 5));

        Assert.EndsWith("max_connections leaves 5; raise it", error.Message, StringComparison.Ordinal);
    }
}
