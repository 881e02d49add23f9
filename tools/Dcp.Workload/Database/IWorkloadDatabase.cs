namespace Dcp.Workload.Database;

/// <summary>A database to run a workload against. Disposing a scratch database deletes it.</summary>
public interface IWorkloadDatabase : IAsyncDisposable
{
    /// <summary>Product and version for display, such as <c>PostgreSQL 15.18</c>.</summary>
    string Version { get; }

    /// <summary>URI of the unprivileged user who owns the data, including the password.</summary>
    string UserUri { get; }

    /// <summary>URI of a user who can read all users' statistics, including the password.</summary>
    string AdminUri { get; }

    /// <summary>The server's main process, the parent of all its other processes; null if unavailable.</summary>
    int? Pid { get; }
}
