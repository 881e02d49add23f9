namespace Dcp.Server.Cluster.Protocol;

/// <summary>A node's answer to another node's cancel request.</summary>
internal enum NodeCancelResult
{
    NotFound,

    /// <summary>The database has confirmed the request.</summary>
    Done,

    /// <summary>The client is here, but the database did not confirm in time.</summary>
    Failed,
}
