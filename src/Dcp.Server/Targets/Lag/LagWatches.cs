namespace Dcp.Server.Targets;

/// <summary>
/// The watches of a process, one for each set of hosts. A position belongs to a cluster, so all entries with the same
/// hosts share their questions, whatever their databases and users. Any thread.
/// </summary>
internal sealed class LagWatches
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, LagWatch> _all = new(StringComparer.Ordinal);

    /// <summary>Returns the watch for these targets, which measures for them until <see cref="Leave"/>.</summary>
    internal LagWatch Join(TargetSet set)
    {
        lock (_gate)
        {
            if (set.Lag.Watch is { } joined)
                return joined;
            var hosts = HostsOf(set);
            if (!_all.TryGetValue(hosts, out var watch))
                _all[hosts] = watch = new LagWatch(hosts, set.Services);
            watch.Sets = [.. watch.Sets, set];
            return set.Lag.Watch = watch;
        }
    }

    /// <param name="isAlways">False: only if the set has other hosts now.</param>
    internal void Leave(TargetSet set, bool isAlways = true)
    {
        lock (_gate)
        {
            if (set.Lag.Watch is not { } watch || (!isAlways && watch.Hosts == HostsOf(set)))
                return;
            set.Lag.Watch = null;
            watch.Sets = Array.FindAll(watch.Sets, other => !ReferenceEquals(other, set));
            if (watch.Sets.Length == 0)
                _all.Remove(watch.Hosts);
        }
    }

    private static string HostsOf(TargetSet set) =>
        string.Join(
            ',',
            set.Members.Select(member => member.Entry.Target.ToString()).Distinct().Order(StringComparer.Ordinal)
        );
}
