namespace Dcp.Workload.Report;

/// <summary>Purpose of a run. Runs of different kinds are never compared with each other.</summary>
public enum RunKind
{
    /// <summary>A fixed number of unthrottled clients.</summary>
    Work,

    /// <summary>A series of steps with different numbers of clients.</summary>
    Clients,

    /// <summary>A fixed number of cycles per second.</summary>
    Rate,
}
