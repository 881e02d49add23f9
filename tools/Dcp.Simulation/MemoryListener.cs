using System.Net;
using Dcp.Net;

namespace Dcp.Simulation;

/// <summary>
/// An address in <see cref="MemoryListenerTable"/>. Accepted connections are distributed over its reactors round-robin,
/// or randomly with a seed.
/// </summary>
internal sealed class MemoryListener(
    MemoryListenerTable table,
    EndPoint endPoint,
    bool isShared,
    Action<Connection> onAccepted,
    MemoryReactor[] reactors
) : Listener
{
    private int _lastReactorIndex = -1;

    public override EndPoint LocalEndPoint => endPoint;

    /// <summary>True if several listeners may use the same address.</summary>
    internal bool IsShared => isShared;

    public override ValueTask UnbindAsync()
    {
        table.Unbind(this);
        return ValueTask.CompletedTask;
    }

    internal MemoryReactor NextReactor(SchedulingRandom random) =>
        random.IsShuffled
            ? reactors[random.Pick(reactors.Length)]
            : reactors[(int)((uint)Interlocked.Increment(ref _lastReactorIndex) % reactors.Length)];

    /// <summary>Called on the connection's reactor.</summary>
    internal void Accept(Connection connection)
    {
        connection.RunGuarded(onAccepted);
        connection.EnsureReceiving();
    }
}
