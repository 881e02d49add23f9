using Dcp.Server.Pools;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Takeover;

/// <summary>Lists each old process that still runs as a problem. One caller at a time.</summary>
internal sealed class OldProcessReporter(PoolerLog log)
{
    private const int MaxNamedLimits = 3;

    private int[] _listedIds = [];

    internal void Report(IReadOnlyList<OldPool> pools, OldServerSlots slots)
    {
        var processes = pools.ToLookup(pool => pool.ProcessId);
        var exhausted = slots.FindExhaustedLimits();
        var starved =
            from limit in slots.StarvedLimits.Select(limit => limit.Usage)
            where !exhausted.Exists(other => other.Name == limit.Name)
            select $"{limit.Name} is {limit.Max}, and old processes use {limit.OldCount} while clients wait here.";
        var limits = string.Join(' ', exhausted.Select(Describe).Concat(starved).Take(MaxNamedLimits));
        foreach (var (index, process) in processes.Index())
        {
            var holder = processes.Skip(index).FirstOrDefault(older => older.Any(pool => pool.ClientCount > 0));
            log.SetProblem(CreateProblem(process, holder?.Key ?? process.Key, pools[0].ProcessId, limits));
        }

        foreach (var id in _listedIds.Where(id => !processes.Contains(id)))
        {
            log.Problems.Resolve(ProblemKind.OldProcess, $"{id}");
            log.Note($"old process {id} has exited");
        }

        _listedIds = [.. processes.Select(process => process.Key)];
    }

    /// <param name="holderId">The newest process with clients, among this one and the older ones.</param>
    private static Problem CreateProblem(IGrouping<int, OldPool> process, int holderId, int newestId, string limits)
    {
        var clients = Plural.Format(process.Sum(pool => pool.ClientCount), "client");
        var servers = Plural.Format(process.Sum(pool => pool.Servers.Open), "server connection");
        var state =
            holderId == process.Key
                ? $"still has {clients} and {servers} after an online restart"
                : $"has no clients, but passes commands on to old process {holderId}, which still has some";
        return new(ProblemKind.OldProcess, limits.Length > 0 ? Severity.Warning : Severity.Info, $"{process.Key}")
        {
            Summary = $"old process {process.Key} ({process.First().Version}) {state}",
            Evidence = limits,
            Remedy =
                "RECONNECT disconnects the clients of its pools after their transactions. "
                + $"\"kill {process.Key}\" ends it and any older process now, and disconnects all their clients"
                + (newestId == process.Key ? "" : $". \"kill {newestId}\" ends all old processes"),
        };
    }

    private static string Describe(LimitUsage limit) =>
        limit.OldCount + limit.OwnCount - limit.Max is > 0 and var excess
            ? $"{limit.Name} is {limit.Max}, and is exceeded by {excess}."
            : $"{limit.Name} is {limit.Max}, and old processes use all of it.";
}
