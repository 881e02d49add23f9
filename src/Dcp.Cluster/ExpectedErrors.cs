namespace Dcp.Cluster;

/// <summary>The exceptions that come from the input, a daemon or a disk, and not from a bug.</summary>
internal static class ExpectedErrors
{
    internal static bool Includes(Exception e) =>
        e is ClusterException or ClusterInputException or IOException or UnauthorizedAccessException;
}
