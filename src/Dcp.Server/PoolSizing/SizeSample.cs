namespace Dcp.Server.PoolSizing;

/// <summary>The measurements of one pool since the last sample.</summary>
/// <param name="Seconds">The length of this time.</param>
/// <param name="Transactions">The transactions that ended in this time.</param>
/// <param name="LeaseSeconds">The sum of their durations on a server, without the wait for one.</param>
/// <param name="HasWaiters">Clients were waiting for a server at the end of this time.</param>
/// <param name="Pressure">The load that the database reports: overloaded from 1 on. 0 if it is not asked.</param>
internal readonly record struct SizeSample(
    double Seconds,
    long Transactions,
    double LeaseSeconds,
    bool HasWaiters,
    double Pressure = 0
);
