using Dcp.Server.Takeover;

namespace Dcp.Server.Admin.Shows;

/// <summary>The clients and servers that online restarts have left on old processes.</summary>
internal sealed class OldPoolsShow() : Show<OldPool>("OLD_POOLS", s_table)
{
    private static readonly Table<OldPool> s_table =
    [
        Int4("pid", "PID of the old process", p => p.ProcessId),
        Text("version", "its version", p => p.Version),
        Text("database", "database entry; empty in the row for the process's frontends", p => p.Database),
        Text("user", "user that logs in to the database", p => p.User),
        Int4("clients", "connected clients", p => p.ClientCount),
        Int4("servers", "server connections, which count under this process's limits", p => p.Servers.Open),
        Int4("sv_pooled", "server connections that also count under pool_size", p => p.Servers.Pooled),
        Int4("sv_wanted", "1 while clients wait for a further server connection", p => p.Servers.Wanted),
        Int4("stalled", "1 while clients wait, and idle transactions hold all connections", p =>
            p.Servers.IsStalled ? 1 : 0
        ),
    ];

    private protected override IEnumerable<OldPool> GetRows(ConsoleContext context) =>
        context.Control.OldProcess?.Monitor.Pools ?? [];
}
