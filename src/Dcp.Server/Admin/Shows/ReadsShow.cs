using Dcp.Server.Pools;

namespace Dcp.Server.Admin.Shows;

/// <summary>
/// Number of requests of each pool's clients, with <c>reads</c>, by place: a standby, or the primary with the reason.
/// </summary>
internal sealed class ReadsShow()
    : Show(
        "READS",
        "database = entry of [databases]",
        "user = user that logs in to the database",
        "standby:q = ran on a standby",
        "wrote:q = no standby had the latest commits in time",
        "lag:q = no standby could be used",
        "transaction:q = a transaction that was not declared read-only",
        "function:q = a read that calls a volatile function, locks rows or asks about the host",
        "hint:q = the client said so, or it listens for notifications",
        "refused:q = a standby had refused it",
        "conflict:q = a standby had given it up, for a conflict with recovery or because it ended",
        "write:q = no read"
    )
{
    private static readonly ReadPlace[] s_places = Enum.GetValues<ReadPlace>();

    private protected override IEnumerable<string?[]> Rows(ConsoleCall call) =>
        from database in call.Host.Catalog.Databases
        from reads in database.Reads?.Pools ?? []
        orderby database.Name, reads.Pool.User.Name
        select (string?[])
            [database.Name, reads.Pool.User.Name, .. s_places.Select(place => Cell.Of(reads.CountOf(place)))];
}
