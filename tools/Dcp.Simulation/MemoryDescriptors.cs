namespace Dcp.Simulation;

/// <summary>The connections that one simulated process has handed off, until another adopts them.</summary>
internal sealed class MemoryDescriptors
{
    private readonly Dictionary<int, MemoryConnection> _connections = [];

    /// <summary>The numbers are above any real descriptor, so that closing one cannot hit a file.</summary>
    private int _lastDescriptor = int.MaxValue / 2;

    internal int Add(MemoryConnection connection)
    {
        _connections.Add(++_lastDescriptor, connection);
        return _lastDescriptor;
    }

    internal MemoryConnection Remove(int descriptor) =>
        _connections.Remove(descriptor, out var connection)
            ? connection
            : throw new InvalidOperationException($"No connection has the descriptor {descriptor}.");
}
