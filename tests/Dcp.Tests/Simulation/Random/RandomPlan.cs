using System.Globalization;
using Dcp.Tests.Net.Faults;

namespace Dcp.Tests.Simulation.Random;

/// <summary>
/// The plan that a seed determines: the pooler's settings, the number of clients, and the frequency of faults.
/// </summary>
internal sealed record RandomPlan
{
    internal required int Seed { get; init; }

    /// <summary>True if no faults are injected, so every client must get every response.</summary>
    internal required bool IsFaultFree { get; init; }

    /// <summary>The percentage of network connections with a random <see cref="FaultPlan"/>.</summary>
    internal required int FaultPercent { get; init; }

    internal required string PoolMode { get; init; }

    internal required string Settings { get; init; }

    /// <summary>The entry of the database.</summary>
    internal required string DatabaseEntry { get; init; }

    internal required int ClientCount { get; init; }

    internal required int PipeCapacity { get; init; }

    internal static RandomPlan FromSeed(int seed)
    {
        System.Random random = new(seed);
        var isFaultFree = random.Next(4) == 0;
        var mode = Pick(random, "transaction", "transaction", "transaction", "session", "statement");
        var poolSize = isFaultFree && mode == "session" ? 0 : random.Next(1, 5);
        List<string> settingLines =
        [
            $"pool_mode = {mode}",
            $"default_pool_size = {poolSize}",
            $"min_pool_size = {random.Next(2)}",
            $"auth_type = {Pick(random, "trust", "md5", "scram-sha-256")}",
            $"server_round_robin = {random.Next(2)}",
            $"max_db_connections = {Pick(random, "0", "0", "2", "5")}",
            $"server_lifetime = {Pick(random, "3600", "0", "1", "10")}",
            $"server_idle_timeout = {Pick(random, "600", "0", "1")}",
            $"server_login_retry = {Pick(random, "15", "1")}",
        ];
        if (isFaultFree && mode == "session")
            settingLines[5] = "max_db_connections = 0";
        if (!isFaultFree)
        {
            settingLines.AddRange([
                $"reserve_pool_size = {random.Next(3)}",
                $"reserve_pool_timeout = {random.Next(1, 4)}",
                $"query_wait_timeout = {Pick(random, "120", "0", "2")}",
                $"query_timeout = {Pick(random, "0", "1")}",
                $"idle_transaction_timeout = {Pick(random, "0", "1")}",
                $"client_idle_timeout = {Pick(random, "0", "2")}",
                $"client_login_timeout = {Pick(random, "60", "3")}",
                $"server_connect_timeout = {Pick(random, "15", "2")}",
                $"cancel_wait_timeout = {Pick(random, "10", "1")}",
                $"max_client_conn = {Pick(random, "100", "4")}",
            ]);
        }

        // Uses its own random numbers, so that the rest of a seed's plan does not change.
        System.Random secondRandom = new(unchecked(seed * 7919));
        if (mode != "session" && secondRandom.Next(2) == 0)
        {
            settingLines[1] =
                $"default_pool_size = auto\nauto_pool_size_min = {secondRandom.Next(1, 3)}\nauto_pool_size_max = {secondRandom.Next(2, 8)}";
        }

        if (!isFaultFree && secondRandom.Next(2) == 0)
            settingLines.Add($"retry_serialization = {secondRandom.Next(1, 4)}");
        if (secondRandom.Next(3) == 0)
            settingLines.Add($"transaction_state = {Pick(secondRandom, "follow", "pin")}");
        return new RandomPlan
        {
            DatabaseEntry = $"app = host=10.0.0.1{Pick(secondRandom, "", " flavor=cockroachdb check=off")}",
            Seed = seed,
            IsFaultFree = isFaultFree,
            FaultPercent = isFaultFree ? 0 : Pick(random, 0, 5, 20, 50),
            PoolMode = mode,
            Settings = string.Join('\n', settingLines),
            ClientCount = random.Next(2, 9),
            PipeCapacity = Pick(random, 300, 4096, 16 * 1024),
        };
    }

    /// <summary>Faults of a connection; the same for the same seed and number.</summary>
    internal FaultPlan GetFaults(int connectionNumber)
    {
        System.Random random = new(unchecked((Seed * 1_000_003) + connectionNumber));
        return random.Next(100) < FaultPercent ? FaultPlan.Random(random.Next()) : FaultPlan.None;
    }

    public override string ToString() =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"seed {Seed}: {(IsFaultFree ? "calm" : $"{FaultPercent} % of connections with faults")}, {ClientCount} clients, pipes of {PipeCapacity}; {Settings.Replace("\n", ", ", StringComparison.Ordinal)}"
        );

    private static T Pick<T>(System.Random random, params T[] values) => values[random.Next(values.Length)];
}
