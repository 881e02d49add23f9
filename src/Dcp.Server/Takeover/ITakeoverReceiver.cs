using Dcp.Server.Session;

namespace Dcp.Server.Takeover;

/// <summary>
/// A takeover from the new process's side: first the sockets, then the clients when it is ready. If it is disposed
/// before <see cref="Begin"/>, the old process continues as before.
/// </summary>
internal interface ITakeoverReceiver : IAsyncDisposable
{
    /// <summary>The process that is being taken over; null if unknown.</summary>
    int? OldProcessId { get; }

    InheritedState State { get; }

    /// <summary>Null if the old process keeps no clients.</summary>
    OldProcess? OldProcess { get; }

    /// <summary>The old process's listening sockets, named by their addresses.</summary>
    List<(string Name, int Descriptor)> Listeners { get; }

    /// <summary>The names of sockets that the service manager has opened, and keeps.</summary>
    HashSet<string> ActivatedSocketNames { get; }

    /// <summary>Reports that this process is ready, and receives the old process's clients.</summary>
    /// <param name="startAccepting">Called when the other process has stopped accepting clients. On a takeover
    /// thread.</param>
    /// <param name="onOldProcessExited">Called when the other process has ended, and has removed its files, whose names
    /// this process now uses. On a takeover thread.</param>
    void Begin(SessionHost host, Action startAccepting, Action onOldProcessExited);
}
