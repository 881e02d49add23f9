using Dcp.Server.Session;

namespace Dcp.Server.Admin.Shows;

/// <summary>A table that follows from observe_traffic. Its rows begin with their application.</summary>
internal abstract class ApplicationTableShow<TRow>(string name, Table<TRow> table) : Show<TRow>(name, table)
{
    private protected static Table<TRow> ApplicationName(Func<TRow, ObservedApplication> get) =>
        [
            Text("database", "database entry", row => get(row).Pool.Database).Json(),
            Text("user", "user that the clients log in as", row => get(row).User).Json(),
            Text("application", "`application_name`, with `?` for numbers", row => get(row).Name).Json(),
        ];

    private protected static void NoticeIfOff(ConsoleContext context, string consequence)
    {
        if (context.Host.Traffic is null)
            context.Notice(
                $"observe_traffic is off, so {consequence}",
                "Set observe_traffic = 1 in [pgbouncer] and reload. SET observe_traffic = 1 enables it until the next "
                    + "reload."
            );
    }
}
