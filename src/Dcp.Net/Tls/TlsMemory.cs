namespace Dcp.Net.Tls;

/// <summary>
/// Estimates the memory that OpenSSL holds outside the heap: for handshakes, and for connections whose records it
/// handles, such as those with TLS 1.2. Any thread.
/// </summary>
public static class TlsMemory
{
    private const int BytesPerEngine = 20 * 1024;

    private static long s_engineCount;

    public static long NativeBytes => Volatile.Read(ref s_engineCount) * BytesPerEngine;

    internal static void AddEngines(int count) => Interlocked.Add(ref s_engineCount, count);
}
