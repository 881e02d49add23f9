namespace Dcp.Cluster.Corosync;

/// <summary>
/// A host outside the cluster that runs corosync-qnetd, and gives a vote to one half of it when the two halves have no
/// contact.
/// </summary>
/// <param name="HasTls">The hosts connect to the device with TLS.</param>
/// <param name="TimeoutMs">Time without a response after which the connection counts as lost, in milliseconds. The
/// device has to lose one half before it gives its vote to the other. That took 14 s with Corosync's default of 10 s,
/// and 7 to 10 s with a timeout of 3 s.</param>
internal sealed record QuorumDevice(string Host, bool HasTls, int TimeoutMs)
{
    internal const int MinTimeoutMs = 3000;

    /// <summary>Time for which Corosync waits for the device's vote after a change of members.</summary>
    internal int SyncTimeoutMs => 3 * TimeoutMs;

    /// <summary>The line for a quorum device in corosync.conf.</summary>
    internal const string ModelLine = "model: net";
}
