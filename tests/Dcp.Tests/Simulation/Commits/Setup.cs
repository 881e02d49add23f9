namespace Dcp.Tests.Simulation.Commits;

internal enum Retries
{
    Default,
    Serialization,
    Transactions,
}

internal enum Topology
{
    Primary,
    PrimaryAndStandby,
    Cockroach,
}

/// <summary>The configuration of a <see cref="CommitWorld"/>.</summary>
internal sealed record Setup(Retries Retries, Topology Topology, WorldOptions Options)
{
    internal const string PrimaryAddress = "10.0.1.1";
    internal const string StandbyAddress = "10.0.1.2";

    internal static readonly TimeSpan QueryTimeout = TimeSpan.FromMilliseconds(200);

    /// <summary>CockroachDB drains instead of interrupting its sessions with 57P01.</summary>
    internal FaultKind[] FaultKinds { get; } =
    [
        .. Enum.GetValues<FaultKind>()
            .Except([Topology == Topology.Cockroach ? FaultKind.Restart : FaultKind.Drain])
            .Where(kind => kind != FaultKind.Promotion || Topology == Topology.PrimaryAndStandby),
    ];

    internal static Setup Choose(Retries retries, System.Random random)
    {
        var topology = random.Next(6) switch
        {
            0 => Topology.PrimaryAndStandby,
            1 => Topology.Cockroach,
            _ => Topology.Primary,
        };
        var hosts = topology switch
        {
            Topology.PrimaryAndStandby => $"host={PrimaryAddress},{StandbyAddress} check_user=alice reads=statement",
            Topology.Cockroach => $"host={PrimaryAddress} flavor=cockroachdb check=off",
            _ => $"host={PrimaryAddress}",
        };
        var retryOption = retries switch
        {
            Retries.Serialization => "retry_serialization=3",
            Retries.Transactions => "retry_transactions=3",
            _ => "",
        };
        string[] settings =
        [
            "queue_timeout = 0.01",
            $"query_timeout = {QueryTimeout.TotalSeconds}",
            "transaction_state = refuse",
        ];
        WorldOptions options = new()
        {
            Databases = $"app = {hosts} pool_size={random.Next(1, 3)} {retryOption}",
            Settings = string.Join('\n', settings.Where(_ => random.Next(4) == 0)),
            ReactorCount = random.Next(1, 3),

            // A seed splits requests, and dcp retries less if it has not seen a request as a whole.
            Seed = random.Next(3) == 0 ? random.Next() : null,
        };
        return new(retries, topology, options);
    }

    public override string ToString() =>
        string.Join(
            "; ",
            $"{Options.Databases}\n{Options.Settings}".Trim().Split('\n', StringSplitOptions.TrimEntries)
        );
}
