namespace Dcp.Tests.PoolSizing;

/// <summary>
/// A database whose statements take longer the more of them run at once, by the Universal Scalability Law (N. J.
/// Gunther): waiting for shared resources, and the cost of coherency, which reduces throughput beyond its peak.
/// </summary>
/// <param name="BaseSeconds">Seconds that a statement takes alone.</param>
/// <param name="Contention">USL's sigma.</param>
/// <param name="Coherency">USL's kappa.</param>
/// <param name="Statements">Of a transaction.</param>
/// <param name="Think">Seconds between two of them, at the client, which keeps its server.</param>
/// <param name="Pause">Seconds between two transactions.</param>
internal sealed record DatabaseModel(
    double BaseSeconds,
    double Contention,
    double Coherency,
    int Statements,
    double Think,
    double Pause,
    int Clients
)
{
    /// <summary>Of the speed it has when all of it is there.</summary>
    internal double Speed { get; init; } = 1;

    /// <summary>
    /// Random variation of its speed, as on a host that others use, too: the standard deviation of its logarithm. 0 for
    /// none.
    /// </summary>
    internal double Noise { get; init; }

    /// <summary>Seconds that a swing lasts.</summary>
    internal double NoiseSeconds { get; init; } = 2;

    internal double ServiceSeconds(int running) =>
        BaseSeconds
        / Speed
        * (1 + (Contention * (running - 1)) + (Coherency / (Speed * Speed) * running * (running - 1)));
}
