using System.Net;
using Dcp.Net;

namespace Dcp.Simulation;

/// <summary>
/// An address in <see cref="MemoryListenerTable"/>. Accepted connections are distributed over its reactors round-robin,
/// or randomly with a seed.
/// </summary>
internal sealed class MemoryListener(
    MemoryListenerTable names,
    EndPoint endPoint,
    bool shared,
    Action<Connection> onAccepted,
    MemoryReactor[] reactors
) : Listener
{
    private int _next = -1;

    public override EndPoint LocalEndPoint => endPoint;

    /// <summary>True if several listeners may use the same address.</summary>
    internal bool IsShared => shared;

    public override ValueTask UnbindAsync()
    {
        names.Unbind(this);
        return ValueTask.CompletedTask;
    }

    internal MemoryReactor NextReactor(MemoryChoices choices) =>
        choices.IsShuffled
            ? reactors[choices.Pick(reactors.Length)]
            : reactors[(int)((uint)Interlocked.Increment(ref _next) % reactors.Length)];

    /// <summary>Called on the connection's reactor.</summary>
    internal void Accept(Connection connection)
    {
        connection.RunGuarded(onAccepted);
        connection.EnsureReceiving();
    }
}
