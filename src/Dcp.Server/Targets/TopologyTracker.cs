using Dcp.Server.Config;

namespace Dcp.Server.Targets;

/// <summary>
/// The only owner of the state of the hosts of a <see cref="TargetSet"/>. Code that needs to know the primary reads
/// <see cref="Current"/>, which is always replaced as a whole. Any thread.
/// </summary>
internal sealed class TopologyTracker
{
    private readonly Lock _gate = new();
    private volatile Topology _current = Topology.Empty;
    private long _updateCount;

    internal Topology Current => _current;

    /// <summary>Records the information that a host has reported. True if it has changed.</summary>
    internal bool Update(TargetState target, HostInfo info)
    {
        lock (_gate)
        {
            var before = _current.GetInfo(target);
            if (before == info)
                return false;
            _current = _current.With(target, info, ++_updateCount);
            return _current.GetInfo(target) != before;
        }
    }

    /// <summary>Forgets a host's information, because it has come back and may have another role.</summary>
    internal void Remove(TargetState target)
    {
        lock (_gate)
            _current = _current.Without(target);
    }

    /// <summary>Sets the list of hosts and the required role.</summary>
    internal void Configure(SessionAttrs requiredRole, IReadOnlyList<TargetState> states)
    {
        lock (_gate)
            _current = _current.WithTargets(requiredRole, states);
    }
}
