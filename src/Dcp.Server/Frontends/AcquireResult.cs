namespace Dcp.Server.Frontends;

/// <summary>The result of a request for a server.</summary>
internal enum AcquireResult
{
    Acquired,

    /// <summary>No capacity: the client waits in the queue, and is woken.</summary>
    Queued,

    /// <summary>No server is up.</summary>
    NoTarget,

    /// <summary>No capacity, and too many clients are already waiting.</summary>
    QueueFull,
}
