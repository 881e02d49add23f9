using Dcp.Server.Pools;
using Row = System.Collections.Generic.Dictionary<string, string>;

namespace Dcp.Server.Takeover;

/// <summary>
/// Finds a <see cref="PoolStall"/> in an old process. SHOW HOLDERS visits all its clients, and may make it query the
/// database. So it is used only if SHOW SERVERS has shown no new request on a pool's servers. One caller at a time.
/// </summary>
internal sealed class OldStallReader(IOldProcessConsole console, TimeProvider clock)
{
    /// <summary>The time at which each linked server was first seen with its client and request.</summary>
    private Dictionary<(string, string, string), long> _seenAt = [];
    private (long ReadAt, ILookup<(string, string), Row> Rows)? _holders;

    /// <summary>Records the rows of SHOW SERVERS.</summary>
    internal void OnServersListed(List<Row> servers)
    {
        var now = clock.GetTimestamp();
        var requests = servers.Where(server => server["state"] == "active").Select(GetRequest).Distinct();
        _seenAt = requests.ToDictionary(request => request, request => _seenAt.GetValueOrDefault(request, now));
    }

    /// <param name="pool">The pool's row of SHOW POOLS.</param>
    /// <param name="servers">Its rows of SHOW SERVERS.</param>
    internal async Task<bool> IsStalledAsync(Row pool, IEnumerable<Row> servers, int unpinnedCount)
    {
        var wait = OldPool.GetLongestWait(pool);
        if (unpinnedCount == 0 || wait < PoolStall.MinDuration || servers.Count(IsUnchanged) < unpinnedCount)
            return false;
        if (_holders is null || clock.GetElapsedTime(_holders.Value.ReadAt) >= PoolStall.MinDuration / 2)
            _holders = (clock.GetTimestamp(), (await console.RunAsync("SHOW HOLDERS")).ToLookup(GetName));
        HeldServer[] held =
        [
            .. from holder in _holders.Value.Rows[GetName(pool)]
            where holder["state"] != "replicating"
            select new HeldServer(
                IsPinned: holder["pinned"].Length > 0,
                TimeSpan.FromMilliseconds(holder["state"] == "running" ? 0 : OldPool.GetNumber(holder, "state_ms"))
            ),
        ];
        return held.Length > 0 && PoolStall.Exists(wait, held);
    }

    private static (string, string) GetName(Row row) => (row["database"], row["user"]);

    private static (string, string, string) GetRequest(Row server) =>
        (server["ptr"], server["link"], server["request_time"]);

    private bool IsUnchanged(Row server) =>
        _seenAt.TryGetValue(GetRequest(server), out var seenAt)
        && clock.GetElapsedTime(seenAt) >= PoolStall.MinDuration;
}
