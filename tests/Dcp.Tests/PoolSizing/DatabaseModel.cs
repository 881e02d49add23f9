namespace Dcp.Tests.PoolSizing;

/// <summary>
/// A database whose statements take longer the more of them run at once, by the Universal Scalability Law (N. J.
/// Gunther): waiting for shared resources, and the cost of coherency, which reduces throughput beyond its peak.
/// </summary>
/// <param name="BaseSeconds">Seconds that a statement takes alone.</param>
/// <param name="Contention">USL's sigma.</param>
/// <param name="Coherency">USL's kappa.</param>
/// <param name="Statements">Statements per transaction.</param>
/// <param name="ThinkSeconds">Seconds between two statements, while the client keeps its server.</param>
/// <param name="PauseSeconds">Seconds between two transactions.</param>
internal sealed record DatabaseModel(
    double BaseSeconds,
    double Contention,
    double Coherency,
    int Statements,
    double ThinkSeconds,
    double PauseSeconds,
    int Clients
)
{
    /// <summary>The speed, as a fraction of that with all nodes up.</summary>
    internal double Speed { get; init; } = 1;

    /// <summary>
    /// Random variation of its speed, as on a host that others use, too: the standard deviation of its logarithm. 0 for
    /// none.
    /// </summary>
    internal double Noise { get; init; }

    /// <summary>The correlation time of the noise, in seconds.</summary>
    internal double NoiseSeconds { get; init; } = 2;

    internal double GetServiceSeconds(int runningStatements) =>
        BaseSeconds
        / Speed
        * (
            1
            + (Contention * (runningStatements - 1))
            + (Coherency / (Speed * Speed) * runningStatements * (runningStatements - 1))
        );
}
