using Dcp.Server.Pools;

namespace Dcp.Server.Admin.Shows;

/// <summary>
/// Request counts of each pool that uses <c>reads</c>, by route: a standby, or the primary with the reason.
/// </summary>
internal sealed class ReadsShow()
    : Show(
        "READS",
        "database = database entry",
        "user = user that logs in to the database",
        "standby:int8 = ran on a standby",
        "wrote:int8 = no standby replayed the latest commits in time",
        "lag:int8 = no standby was usable",
        "transaction:int8 = the transaction was not declared read-only",
        "function:int8 = the read calls a volatile function, locks rows or returns host-specific information",
        "hint:int8 = the client requested the primary, or listens for notifications",
        "refused:int8 = a standby rejected the statement",
        "conflict:int8 = a standby aborted it because of a recovery conflict, or went down",
        "write:int8 = not a read"
    )
{
    private static readonly RouteReason[] s_reasons = Enum.GetValues<RouteReason>();

    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context) =>
        from database in context.Host.Registry.Databases
        from routing in database.ReadStandbys?.PoolRoutings ?? []
        orderby database.Name, routing.Pool.User.Name
        select (string?[])
            [
                database.Name,
                routing.Pool.User.Name,
                .. s_reasons.Select(reason => Cell.Format(routing.GetCount(reason))),
            ];
}
