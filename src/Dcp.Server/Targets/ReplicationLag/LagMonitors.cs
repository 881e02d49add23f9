namespace Dcp.Server.Targets;

/// <summary>
/// The monitors of a process, one for each set of hosts. A position belongs to a cluster, so all entries with the same
/// hosts share their polls, whatever their databases and users. Any thread.
/// </summary>
internal sealed class LagMonitors
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, LagMonitor> _monitorsByHosts = new(StringComparer.Ordinal);

    /// <summary>
    /// Returns the monitor for these targets, which measures for them until <see cref="Unsubscribe"/>.
    /// </summary>
    internal LagMonitor Subscribe(TargetSet set)
    {
        lock (_gate)
        {
            if (set.LagSubscription.Monitor is { } existing)
                return existing;
            var hostsKey = GetHostsKey(set);
            if (!_monitorsByHosts.TryGetValue(hostsKey, out var monitor))
                _monitorsByHosts[hostsKey] = monitor = new LagMonitor(hostsKey, set.Services);
            monitor.TargetSets = [.. monitor.TargetSets, set];
            return set.LagSubscription.Monitor = monitor;
        }
    }

    /// <param name="force">If false, unsubscribes only if the set's hosts have changed.</param>
    internal void Unsubscribe(TargetSet set, bool force = true)
    {
        lock (_gate)
        {
            if (set.LagSubscription.Monitor is not { } monitor || (!force && monitor.HostsKey == GetHostsKey(set)))
                return;
            set.LagSubscription.Monitor = null;
            monitor.TargetSets = Array.FindAll(monitor.TargetSets, other => !ReferenceEquals(other, set));
            if (monitor.TargetSets.Length == 0)
                _monitorsByHosts.Remove(monitor.HostsKey);
        }
    }

    private static string GetHostsKey(TargetSet set) =>
        string.Join(
            ',',
            set.States.Select(target => target.Entry.Target.ToString()).Distinct().Order(StringComparer.Ordinal)
        );
}
