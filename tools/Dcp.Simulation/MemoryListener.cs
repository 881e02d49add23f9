using System.Net;
using Dcp.Net;

namespace Dcp.Simulation;

/// <summary>
/// An address in <see cref="MemoryNames"/>. Accepted connections are distributed over its reactors round-robin, or
/// randomly with a seed.
/// </summary>
internal sealed class MemoryListener(
    MemoryNames names,
    EndPoint endPoint,
    bool shared,
    Action<Connection> accepted,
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

    internal MemoryReactor Next(MemoryChance chance) =>
        chance.IsShuffled
            ? reactors[chance.Pick(reactors.Length)]
            : reactors[(int)((uint)Interlocked.Increment(ref _next) % reactors.Length)];

    /// <summary>Called on the connection's reactor.</summary>
    internal void Accept(Connection connection)
    {
        connection.Contain(accepted);
        connection.Receive();
    }
}
