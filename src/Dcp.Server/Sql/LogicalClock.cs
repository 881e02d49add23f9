namespace Dcp.Server.Sql;

/// <summary>
/// Orders the moments at which databases resolve names. A role or a prepared statement on a server is good for a client
/// only if the server resolved it after the client asked for it: the name may have meant something else before. Any
/// thread.
/// </summary>
internal static class LogicalClock
{
    private static long s_now;

    internal static long Next() => Interlocked.Increment(ref s_now);
}
