using System.Globalization;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Row = System.Collections.Generic.Dictionary<string, string>;

namespace Dcp.Server.Takeover;

/// <summary>
/// A pool of an old process. Each process also has a row without a database, for the clients of its frontends.
/// </summary>
internal sealed record OldPool(
    int ProcessId,
    string Version,
    string Database,
    string User,
    int ClientCount,
    OldServers Servers
)
{
    /// <summary>A shorter wait for a busy server is not worth closing one in the new process.</summary>
    private static readonly TimeSpan s_toleratedWait = TimeSpan.FromMilliseconds(500);

    /// <summary>Reads a row of SHOW OLD_POOLS, in which the old process lists its own predecessors.</summary>
    internal static OldPool Parse(Row row) =>
        new(
            GetNumber(row, "pid"),
            row["version"],
            row["database"],
            row["user"],
            GetNumber(row, "clients"),
            new OldServers(GetNumber(row, "servers"), GetNumber(row, "sv_pooled"), GetNumber(row, "sv_wanted"))
            {
                Unpinned = GetNumber(row, "sv_pooled"),
                Demand = GetNumber(row, "sv_pooled") + GetNumber(row, "sv_wanted"),
                IsStalled = GetNumber(row, "stalled") > 0,
            }
        );

    /// <summary>Counts the servers of an old pool as the new pool's settings require.</summary>
    /// <param name="row">The pool's row of SHOW POOLS.</param>
    /// <param name="listeningCount">The number of its shared LISTEN connections, which that row lacks.</param>
    internal static OldServers CountServers(Row row, int listeningCount, PoolerSettings settings)
    {
        var active = GetNumber(row, "sv_active");
        var unlinked = ((string[])["sv_idle", "sv_used", "sv_tested", "sv_login", "sv_being_canceled"]).Sum(column =>
            GetNumber(row, column)
        );
        var pinned = GetNumber(row, "cl_pinned");
        var sessions = row["pool_mode"] == "session" ? active : Math.Min(active, GetNumber(row, "cl_session"));
        var extra = (settings.PinnedOverflow ? pinned : 0) + (settings.PoolMode == PoolMode.Session ? 0 : sessions);
        var pooled = Math.Max(0, active + unlinked - extra);

        var wantsServer =
            GetNumber(row, "cl_waiting") > 0
            && unlinked == 0
            && (active <= pinned + sessions || GetLongestWait(row) >= s_toleratedWait)
            && (settings.PoolSize == 0 || pooled < settings.PoolSize);
        return new OldServers(active + unlinked + listeningCount, pooled, wantsServer ? 1 : 0)
        {
            Unpinned = Math.Max(0, active - pinned - sessions) + unlinked,
            Demand = Math.Max(0, active - pinned - sessions) + GetNumber(row, "cl_waiting"),
        };
    }

    /// <summary>Reads the first client's wait from a row of SHOW POOLS.</summary>
    internal static TimeSpan GetLongestWait(Row row) =>
        TimeSpan.FromSeconds(GetNumber(row, "maxwait"), microseconds: GetNumber(row, "maxwait_us"));

    /// <summary>0 for an empty value.</summary>
    internal static int GetNumber(Row row, string column) =>
        int.TryParse(row[column], CultureInfo.InvariantCulture, out var number) ? number : 0;
}
