namespace Dcp.Server.Telemetry;

/// <summary>Keeps the highest value, for several threads.</summary>
internal static class AtomicMax
{
    internal static void Update(ref long max, long value)
    {
        for (var current = Volatile.Read(ref max); value > current; )
        {
            var before = Interlocked.CompareExchange(ref max, value, current);
            if (before == current)
                return;
            current = before;
        }
    }
}
