namespace Dcp.Cluster.Pacemaker;

/// <summary>A resource, or one instance of a clone, according to Pacemaker.</summary>
/// <param name="PendingAction">The pending action, or null.</param>
internal sealed record ResourceView(string Name, string? Node, bool IsActive, bool HasFailed, string? PendingAction)
{
    /// <summary>An administrator has disabled the resource.</summary>
    internal bool IsDisabled { get; init; }

    /// <summary>Pacemaker neither starts nor stops it, whatever the reason.</summary>
    internal bool IsUnmanaged { get; init; }

    /// <summary>Its stop has failed, and fencing is off.</summary>
    internal bool IsBlocked { get; init; }

    internal bool IsOnSeveralNodes { get; init; }

    internal bool IsFenceDevice { get; init; }

    internal bool IsVip { get; init; }

    /// <summary>dcp on one host: an instance of the clone.</summary>
    internal bool IsPooler => Name.Split(':')[0] == ResourceNames.Pooler;

    /// <summary>dcp has written the resource, according to its name.</summary>
    internal bool IsManagedByDcp =>
        IsVip || IsPooler || (IsFenceDevice && Name.StartsWith(ResourceNames.Fence(""), StringComparison.Ordinal));

    /// <summary>There is no pending action except a check.</summary>
    internal bool IsSettled => PendingAction is null or "Monitoring";
}
