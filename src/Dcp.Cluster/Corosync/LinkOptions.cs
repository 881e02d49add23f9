namespace Dcp.Cluster.Corosync;

/// <summary>The lines of <c>corosync.conf</c> that keep knet's links usable on a poor network.</summary>
internal static class LinkOptions
{
    /// <summary>
    /// Fits through tunnels, and any path of IPv6. Its own discovery leaves knet with packets that no longer arrive
    /// after a path has shrunk. Corosync before 3.1.7 ignores the line.
    /// </summary>
    private const int Mtu = 1200;

    /// <summary>knet rounds the interval between pings up to a multiple of this.</summary>
    private const int PingTickMs = 200;

    /// <summary>By default, two lost pings take a link down, and a lossy link then loses the token.</summary>
    private const int PingsPerTimeout = 7;

    internal static string Write(CorosyncTiming timing, int linkCount)
    {
        // A second link must take over well within the token timeout. A single link has no such reason to go down.
        var timeoutMs = Math.Max(timing.TokenTimeoutMs / 2, linkCount == 1 ? PingsPerTimeout * PingTickMs : 0);
        var intervalMs = Math.Max(1, timeoutMs / PingsPerTimeout / PingTickMs) * PingTickMs;
        return $"    knet_mtu: {Mtu}\n" + string.Concat(Enumerable.Range(0, linkCount).Select(WriteLink));

        string WriteLink(int link) =>
            $$"""
                    interface {
                        linknumber: {{link}}
                        knet_ping_interval: {{intervalMs}}
                        knet_ping_timeout: {{timeoutMs}}
                    }

                """;
    }
}
