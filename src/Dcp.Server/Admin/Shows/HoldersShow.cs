using Dcp.Server.Diagnostics;

namespace Dcp.Server.Admin.Shows;

/// <summary>The clients that hold a server, sorted by time in their current state, longest first.</summary>
internal sealed class HoldersShow()
    : Show(
        "HOLDERS",
        "database = database entry",
        "user = user that logs in to the database",
        "id:int8 = client ID, for `KILL_CLIENT`",
        "application_name = the client's application",
        "addr = the client's address",
        "state = `running`, `idle in transaction` or `keeps its server` (pinned)",
        "state_ms:int8 = time in this state",
        "pinned = why the client is pinned",
        "server_pid:int4 = PID of the backend process",
        "blocked_by:int4 = PID of the blocking process, if dcp has "
            + "[queried the database](troubleshooting.md#how-dcp-finds-the-cause)",
        "statement = current or last statement, normalized, if dcp has queried it"
    )
{
    internal override async ValueTask<IEnumerable<string?[]>> GetRowsAsync(ConsoleContext context)
    {
        await context.Control.Diagnostics.WatchAsync();
        return (await ServerHolder.ReadAllAsync(context.Host))
            .OrderBy(holder => holder.Since)
            .Select(holder => Row(holder, context.Control.Diagnostics.GetActivity(holder.Pool)));
    }

    private static string?[] Row(ServerHolder holder, ActivitySnapshot? activity)
    {
        var backend = activity?.FindBackend(holder);
        return
        [
            holder.Pool.Database.Name,
            holder.Pool.User.Name,
            Cell.Format(holder.ClientId),
            holder.Application,
            holder.Address,
            holder.UseText,
            Cell.Format((long)holder.Duration.TotalMilliseconds),
            holder.PinReason,
            Cell.Format(holder.ProcessId),
            backend is not null && activity!.FindRootBlocker(backend) is { } blockerPid
                ? Cell.Format(blockerPid)
                : null,
            backend?.Statement,
        ];
    }
}
