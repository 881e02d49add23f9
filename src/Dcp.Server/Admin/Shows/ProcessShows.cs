using Dcp.Server.Config;
using Dcp.Server.Session;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Admin.Shows;

/// <summary>PgBouncer's version, followed by dcp's name and version.</summary>
internal sealed class VersionShow() : Show<string>("VERSION", [Text("version", PgBouncerVersion.Format)])
{
    private protected override IEnumerable<string> GetRows(ConsoleContext context) => [context.Control.Version];
}

/// <summary>The present activity and the transport of the whole process.</summary>
internal sealed class StateShow() : Show<(string Key, string Value)>("STATE", s_table)
{
    private static readonly Table<(string Key, string Value)> s_table =
    [
        Text("key", "active, paused, suspended, transport", s => s.Key),
        Text("value", "yes or no; io_uring or sockets", s => s.Value),
    ];

    private protected override IEnumerable<(string Key, string Value)> GetRows(ConsoleContext context)
    {
        var paused = context.Host.Pools.IsAllPaused;
        var suspended = context.Host.IsSuspended;
        return
        [
            ("active", YesNo(!paused && !suspended)),
            ("paused", YesNo(paused)),
            ("suspended", YesNo(suspended)),
            ("transport", context.Control.TransportName),
        ];
    }
}

/// <summary>The problems on this host, present and past, since the start.</summary>
internal sealed class ProblemsShow() : Show<Problem>("PROBLEMS", Table)
{
    internal static readonly Table<Problem> Table =
    [
        Text("kind", "one of the [kinds of problems](troubleshooting.md#problems)", p => p.Kind.ToLabel()).Json(),
        Text("subject", "the file, address, name, database or pool", p => p.Subject).Json(),
        Text("since", "start time", p => FormatTime(p.StartedAt)),
        Text("until", "end time; NULL if ongoing", p => FormatTime(p.EndedAt)),
        Int8("count", "occurrences; for kind log, lines lost", p => p.Count),
        Text("text", "summary, evidence and remedy on one line", p => p.Text).Json(),
        Text("advice", p => p.Remedy).JsonOnly(),
        Text("severity", "critical, warning, or info for a state that an operator has chosen", p =>
                p.Severity.ToLabel()
            )
            .Json(),
        Text("summary", "what is wrong", p => p.Summary).Json(),
        Text("evidence", "supporting figures, clients and statements; may be empty", p => p.Evidence).Json(),
        Text("remedy", "how to end the problem", p => p.Remedy).Json(),
    ];

    private protected override async ValueTask<IEnumerable<Problem>> GetRowsAsync(ConsoleContext context)
    {
        // Pacemaker's monitor asks every second, and must neither wait for the database nor add to its load.
        if (Session.ClusterMonitorLogin.Matches(context.Session))
            return context.Host.Log.Problems.Current;
        await context.Control.Diagnostics.WatchAsync();

        // A script may ask right after its PAUSE or RESUME.
        context.Availability.Sample();
        return context.Host.Log.Problems.All;
    }
}

/// <summary>The reasons for closed connections since the start, with their number.</summary>
internal sealed class ClosesShow() : Show<(CloseSide Side, string Reason, long Count)>("CLOSES", Table)
{
    internal static readonly Table<(CloseSide Side, string Reason, long Count)> Table =
    [
        Text("side", "client, server, or frontend", c => c.Side.ToLabel()).Json(),
        Text("reason", "short label for the reason; the log may use different wording", c => c.Reason).Json(),
        Int8("count", "connections closed", c => c.Count).Json(),
    ];

    private protected override IEnumerable<(CloseSide Side, string Reason, long Count)> GetRows(
        ConsoleContext context
    ) => context.Host.Log.CloseCounts.All;
}

/// <summary>
/// The number of objects of each kind. Some are always 0, because dcp keeps no spare objects and lets the operating
/// system look up names.
/// </summary>
internal sealed class ListsShow() : Show<(string Name, int Items)>("LISTS", s_table)
{
    private static readonly Table<(string Name, int Items)> s_table =
    [
        Text("list", "item type", l => l.Name),
        Int4("items", "number of items", l => l.Items),
    ];

    private protected override async ValueTask<IEnumerable<(string Name, int Items)>> GetRowsAsync(
        ConsoleContext context
    )
    {
        var host = context.Host;
        var states = await host.CollectAsync(session => session.State);
        var loginCount = states.Count(state => state == ClientState.Login);
        var accountNames = host.Registry.Accounts.Select(account => account.Name);
        return
        [
            ("databases", host.Registry.Databases.Count + 1),
            ("users", UsersShow.GetUserNames(host.Registry.Config, accountNames).Count),
            ("peers", host.Registry.Config.Peers.Count),
            ("pools", host.Pools.All.Count + 1),
            ("peer_pools", host.Registry.Config.Peers.Count),
            ("free_clients", 0),
            ("used_clients", states.Count - loginCount),
            ("login_clients", loginCount),
            ("free_servers", 0),
            ("used_servers", host.Pools.All.Sum(pool => pool.CountServers(_ => true))),
            ("dns_names", host.Pools.Resolver.CachedNames.Count()),
            ("dns_zones", 0),
            ("dns_queries", 0),
            ("dns_pending", 0),
        ];
    }
}

internal sealed record MemRow(string Name, long Used, int? Size = null, long? Free = null, long? Total = null);

/// <summary>
/// dcp's use of memory in PgBouncer's columns: the size of one object, the number of used and free ones, and the total
/// size. Unknown values are NULL, and numbers above the range of int4 are cut off.
/// </summary>
internal sealed class MemShow() : Show<MemRow>("MEM", s_table)
{
    private static readonly Table<MemRow> s_table =
    [
        Text("name", "item type", m => m.Name),
        Int4("size", "bytes per item; NULL if unknown", m => m.Size),
        Int4("used", "items in use", m => m.Used),
        Int4("free", "items available for reuse", m => m.Free),
        Int4("memtotal", "total bytes", m => m.Total),
    ];

    private protected override async ValueTask<IEnumerable<MemRow>> GetRowsAsync(ConsoleContext context)
    {
        var host = context.Host;
        long rentedBlockCount = 0;
        foreach (var reactor in host.Reactors)
            rentedBlockCount += await ReactorCall.RunAsync(reactor, () => reactor.BlockPool.RentedCount);
        var heapBytes = GC.GetTotalMemory(forceFullCollection: false);
        var committedBytes = Math.Max(heapBytes, GC.GetGCMemoryInfo().TotalCommittedBytes);
        var workingSet = Environment.WorkingSet;
        return
        [
            new("client_cache", host.ClientCount, Free: 0),
            new("server_cache", host.Pools.All.Sum(pool => pool.CountServers(_ => true)), Free: 0),
            new("iobuf_cache", rentedBlockCount),
            new("managed_heap", heapBytes, Size: 1, Free: committedBytes - heapBytes, Total: committedBytes),
            new("process", workingSet, Size: 1, Total: workingSet),
        ];
    }
}
