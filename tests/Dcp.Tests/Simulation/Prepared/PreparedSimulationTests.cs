namespace Dcp.Tests.Simulation;

/// <summary>
/// Clients send random prepared statements, pipelines and errors through few servers that keep few statements. Each
/// must get the same messages from the pooler as from the database itself.
/// </summary>
public sealed class PreparedSimulationTests
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 80)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Clients_cannot_tell_the_pooler_from_the_database(int seed)
    {
        System.Random random = new(seed);
        // A server cannot prepare a missing statement in a failed transaction, so runs with transactions use one server
        // that keeps all statements.
        var usesTransactions = seed % 2 == 0;
        await using var world = World.Start(
            new WorldOptions
            {
                Settings =
                    $"default_pool_size = {(usesTransactions ? 1 : random.Next(1, 3))}\nmax_prepared_statements = {(usesTransactions ? 100 : random.Next(1, 6))}",
                Seed = seed,
                PipeCapacity = random.Next(200, 8000),
            }
        );
        var twins = Enumerable.Range(0, 4).Select(_ => CreateTwin(world, random, usesTransactions)).ToArray();
        for (var i = 0; i < 80; i++)
        {
            twins[random.Next(twins.Length)].SendRandomRequest();
            if (random.Next(2) == 0)
                world.Run();
        }

        foreach (var twin in twins)
            twin.SendRollback();
        world.Run();

        foreach (var twin in twins)
        {
            Assert.True(
                twin.HasAllResponses,
                $"{twin.PooledClient.ResponseCount} answers, {twin.DirectClient.ResponseCount} directly; {twin.PooledClient.FatalError}"
            );
            Assert.True(
                twin.DirectClient.Transcript!.SequenceEqual(twin.PooledClient.Transcript!),
                DescribeDifference(twin)
            );
        }

        foreach (var server in world.PoolStats().Servers)
        {
            var backend = world.Database.Backends.Single(backend => backend.ProcessId == server.ProcessId);
            Assert.Equal(backend.StatementNames.Count(), server.Statements.Count);
            Assert.All(backend.StatementNames, name => Assert.StartsWith("PGBOUNCER_", name));
        }

        world.AssertClean();
    }

    private static PreparedTwin CreateTwin(World world, System.Random random, bool usesTransactions)
    {
        PreparedTwin twin = new(random, usesTransactions, world.Login(), world.LoginDirectly());
        (twin.PooledClient.Transcript, twin.DirectClient.Transcript) = ([], []);
        return twin;
    }

    private static string DescribeDifference(PreparedTwin twin)
    {
        var (direct, pooled) = (twin.DirectClient.Transcript!, twin.PooledClient.Transcript!);
        var position = 0;
        while (position < direct.Count && position < pooled.Count && direct[position] == pooled[position])
            position++;
        return $"message {position}: '{Text(direct)}' directly, '{Text(pooled)}' through the pooler\n{string.Join('\n', twin.SentMessages)}\n\n{string.Join('\n', direct)}";

        string Text(List<string> messages) => position < messages.Count ? messages[position] : "nothing";
    }
}
