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
    private IReadOnlyList<TargetState> _states = [];
    private long _updateCount;

    internal Topology Current => _current;

    /// <summary>Records the information that a host has reported. True if it has changed.</summary>
    internal bool Update(TargetState target, HostInfo info)
    {
        lock (_gate)
        {
            var before = _current.GetInfo(target);

            // A host that is out of service gives no further answer, so a late one would count for good.
            if (before == info || target.IsRemoved || target.AdminState == AdminState.Maint)
                return false;
            _current = _current.With(target, info, ++_updateCount);
            return _current.GetInfo(target) != before;
        }
    }

    /// <summary>Records an old process's information, and then any answer that the host has given since.</summary>
    internal void Inherit(TargetState target, HostInfo info, bool isStale, bool wasPromoted)
    {
        lock (_gate)
        {
            var inherited = _current.With(new(target, info, wasPromoted ? ++_updateCount : 0) { IsStale = isStale });
            _current = _current.GetInfo(target) is { } answer
                ? inherited.With(target, answer with { IsRoleOnly = answer.Timeline == 0 }, ++_updateCount)
                : inherited;
        }
    }

    /// <summary>Records that two addresses lead to one host, so that neither replaces the other.</summary>
    internal void Copy(TargetState from, TargetState to)
    {
        lock (_gate)
        {
            if (_current.GetInfo(to) is not null)
                _current = _current.WithCopy(from, to);
        }
    }

    /// <summary>Records that a host has come back, and may have another role.</summary>
    internal void MarkStale(TargetState target)
    {
        lock (_gate)
            _current = _current.WithStale(target);
    }

    /// <summary>Forgets a host's information, on the operator's command.</summary>
    internal void Remove(TargetState target)
    {
        lock (_gate)
            _current = _current.Without(target);
    }

    /// <summary>Sets the list of hosts and the required role.</summary>
    internal void Configure(SessionAttrs requiredRole, IReadOnlyList<TargetState> states)
    {
        lock (_gate)
        {
            foreach (var removed in _states.Except(states))
                removed.IsRemoved = true;
            _current = _current.WithTargets(requiredRole, states, states.Except(_states));
            _states = states;
        }
    }
}
