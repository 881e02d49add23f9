namespace Dcp.Server.PoolSizing;

/// <summary>The measurements of one pool since the last sample.</summary>
/// <param name="Seconds">The length of the interval.</param>
/// <param name="TransactionCount">The transactions that ended in the interval.</param>
/// <param name="LeaseSeconds">The sum of their durations on a server, without the wait for one.</param>
/// <param name="HasWaiters">Clients were waiting for a server at the end of the interval.</param>
/// <param name="Pressure">The load that the database reports: 1 or more means overloaded; 0 if load is not
/// monitored.</param>
internal readonly record struct SizeSample(
    double Seconds,
    long TransactionCount,
    double LeaseSeconds,
    bool HasWaiters,
    double Pressure = 0
);
