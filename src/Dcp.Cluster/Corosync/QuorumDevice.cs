namespace Dcp.Cluster.Corosync;

/// <summary>
/// A host outside the cluster that runs corosync-qnetd, and gives a vote to one half of it when the two halves have no
/// contact.
/// </summary>
/// <param name="HasTls">The hosts have certificates for it.</param>
/// <param name="Timeout">Time without an answer after which it counts as lost, in milliseconds. The device has to lose
/// one half before it gives its vote to the other. With Corosync's default of 10 s that took 14 s, with 3 s 7 to
/// 10.</param>
internal sealed record QuorumDevice(string Host, bool HasTls, int Timeout)
{
    internal const int MinTimeout = 3000;

    /// <summary>Time for which Corosync waits for its vote after a change of members.</summary>
    internal int SyncTimeout => 3 * Timeout;

    /// <summary>The line for a quorum device in corosync.conf.</summary>
    internal const string Model = "model: net";
}
