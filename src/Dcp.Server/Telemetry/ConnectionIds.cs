namespace Dcp.Server.Telemetry;

/// <summary>
/// Numbers for all connections of a pooler, clients and servers. No number is used twice. Any thread.
/// </summary>
internal sealed class ConnectionIds
{
    private const double GoldenRatio = 0.618033988749895;

    private long _lastId;

    internal long Next() => Interlocked.Increment(ref _lastId);

    /// <summary>
    /// A fixed value between 0 and 1 for a connection. Multiples of the golden ratio spread connections evenly,
    /// whenever they were made.
    /// </summary>
    internal static double GetJitter(long id) => id * GoldenRatio % 1;
}
