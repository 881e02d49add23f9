namespace Dcp.Server.Targets;

/// <summary>
/// The monitors of a process, one for each set of hosts. A position belongs to a cluster, so all entries with the same
/// hosts and TLS settings share their polls, whatever their databases and users. Any thread.
/// </summary>
internal sealed class LagMonitors
{
    private readonly Lock _gate = new();
    private readonly Dictionary<LagMonitorKey, LagMonitor> _monitors = [];

    /// <summary>
    /// Returns the monitor for these targets, which measures for them until <see cref="Unsubscribe"/>.
    /// </summary>
    internal LagMonitor Subscribe(TargetSet set)
    {
        lock (_gate)
        {
            if (set.LagSubscription.Monitor is { } existing)
                return existing;
            var key = GetKey(set);
            if (!_monitors.TryGetValue(key, out var monitor))
                _monitors[key] = monitor = new LagMonitor(key, set.Services);
            monitor.TargetSets = [.. monitor.TargetSets, set];
            return set.LagSubscription.Monitor = monitor;
        }
    }

    /// <param name="force">If false, unsubscribes only if the set's key has changed.</param>
    internal void Unsubscribe(TargetSet set, bool force = true)
    {
        lock (_gate)
        {
            if (set.LagSubscription.Monitor is not { } monitor || (!force && monitor.Key == GetKey(set)))
                return;
            set.LagSubscription.Monitor = null;
            monitor.TargetSets = Array.FindAll(monitor.TargetSets, other => !ReferenceEquals(other, set));
            if (monitor.TargetSets.Length == 0)
                _monitors.Remove(monitor.Key);
        }
    }

    private static LagMonitorKey GetKey(TargetSet set)
    {
        var hosts = set.States.Select(target => target.Entry.Target.ToString()).Distinct();
        return new(string.Join(',', hosts.Order(StringComparer.Ordinal)), set.Services.GetTlsKey?.Invoke());
    }
}

/// <summary>The properties that entries must have in common to share a monitor.</summary>
internal readonly record struct LagMonitorKey(string Hosts, string? TlsKey);
