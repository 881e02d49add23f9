namespace Dcp.Bench.Cores;

/// <summary>
/// Predicts throughput on more cores from measurements on one and two, by mean value analysis. Reactors are the
/// customers of a closed queueing network whose only server is the pool's lock: each works on its own for a while, then
/// takes the lock. The extra cost of a transaction on two cores comes from cache lines last used by the other core.
/// That applies to 1/2 of shared lines on two cores and (n - 1)/n on n cores, so the cost at most doubles.
/// </summary>
/// <param name="WorkMicroseconds">Total microseconds per transaction on one reactor.</param>
/// <param name="SharingMicroseconds">Extra microseconds on two reactors, excluding lock waits.</param>
/// <param name="HoldMicroseconds">Microseconds that a transaction holds the lock, measured on two reactors.</param>
internal sealed record CoresModel(double WorkMicroseconds, double SharingMicroseconds, double HoldMicroseconds)
{
    /// <summary>Throughput of n reactors divided by that of one.</summary>
    public double Speedup(int reactors)
    {
        var unlockedTime =
            Math.Max(0, WorkMicroseconds - HoldMicroseconds) + (SharingMicroseconds * 2 * (reactors - 1) / reactors);
        double queueLength = 0;
        double rate = 0;
        for (var n = 1; n <= reactors; n++)
        {
            var residenceTime = HoldMicroseconds * (1 + queueLength);
            rate = n / (unlockedTime + residenceTime);
            queueLength = rate * residenceTime;
        }

        return rate * WorkMicroseconds;
    }
}
