using System.Xml.Linq;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Provisioning;

namespace Dcp.Cluster.Distribution;

/// <summary>
/// Keeps the <see cref="StatusSnapshot"/> current, and runs Pacemaker's tools no more often than needed.
/// </summary>
internal sealed class StatusPublisher(TimeProvider clock)
{
    /// <summary>The fence history and the quorum device change without a change of the CIB.</summary>
    private static readonly TimeSpan s_maxAge = TimeSpan.FromSeconds(10);

    private string? _cibVersion;
    private long _writtenAt;

    /// <param name="queriedAt">A time before Pacemaker was asked for <paramref name="cib"/>.</param>
    internal async Task PublishAsync(XElement cib, DateTimeOffset queriedAt)
    {
        var version = string.Join(' ', cib.Attributes());
        if (version != _cibVersion || clock.GetElapsedTime(_writtenAt) > s_maxAge || !StatusSnapshot.Exists)
        {
            var statusXml = await ClusterControl.ReadStatusXmlAsync();
            var findings = await ClusterControl.DiagnoseAsync(ClusterView.Parse(statusXml));
            new StatusSnapshot(statusXml, findings).Write(PoolerAccount.ReadCurrent(), queriedAt);
            (_cibVersion, _writtenAt) = (version, clock.GetTimestamp());
        }
        else
            StatusSnapshot.MarkValidAt(queriedAt);
    }
}
