using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// <c>KILL_USER name</c>: disconnects the clients that have logged in with this name, cancels their statements, and
/// closes that role's servers. It bans no user: the next login is checked as if it were the first.
/// </summary>
internal sealed class KillUserCommand() : NodeCommand("KILL_USER")
{
    private static readonly TimeSpan s_listenerTimeout = TimeSpan.FromSeconds(5);

    internal override async Task RunLocalAsync(CommandContext context)
    {
        var (host, user, clock) = (context.Host, context.Argument, context.Reactor.Clock);
        if (user.Length == 0)
        {
            context.Error("a user is required");
            return;
        }

        context.LogCommand(Name);

        // First, so that a client that connects again finds neither an accepted password nor an open server.
        host.Pools.VerifiedPasswords.Revoke(user);
        Pool[] pools = [.. host.Pools.All.Where(pool => pool.User.Name == user)];
        foreach (var pool in pools)
        {
            pool.CloseAll(CloseReason.UserKilled, includeListeners: false);
            pool.ClearLoginParameters();
        }

        var startedAt = clock.GetTimestamp();
        var count = await DisconnectAsync(host, user, startedAt);
        foreach (var pool in pools)
            pool.CloseListeners(CloseReason.UserKilled);

        // The console is never evicted, so this waits for no other command.
        context.Control.OldProcess?.Forward($"{Name} {Quote.Identifier(user)}");
        OldProcessWait oldProcessWait = new(context.Control.OldProcess, DcpConfig.ConsoleDatabase);
        if (!await context.WaitUntilAsync(() => oldProcessWait.IsOver))
            return;

        // The old process may have handed over a client in the meantime.
        count += await DisconnectAsync(host, user, startedAt);
        if (
            !await context.WaitUntilAsync(() =>
                !pools.Any(HasListenerToClose) || clock.GetElapsedTime(startedAt) >= s_listenerTimeout
            )
        )
            return;
        if ((oldProcessWait.Failure ?? DescribeListener(pools)) is { } failure)
            context.Error(failure, SqlState.SystemError);
        else
            context.Complete($"{Name} {count}");
    }

    private static async Task<int> DisconnectAsync(SessionHost host, string user, long connectedBefore)
    {
        var matches = await host.CollectAsync(session =>
        {
            // A new process controls this one as the console's own user.
            if (
                session.UserName != user
                || session.IsStopped
                || session.ConnectedAt > connectedBefore
                || (session.IsConsole && user == DcpConfig.ConsoleDatabase)
            )
                return false;
            session.Stop(StopRequest.KilledAndCanceled);
            return true;
        });
        return matches.Count(isMatch => isMatch);
    }

    private static bool HasListenerToClose(Pool pool) =>
        pool.Snapshot().ListeningServers.Any(server => server.CloseReason is not null);

    private static string? DescribeListener(Pool[] pools) =>
        pools.FirstOrDefault(HasListenerToClose) is { } pool
            ? $"the clients are disconnected, but the shared LISTEN connection of {pool.Database.Name} still has this "
                + "role, because dcp could not open another; ending it in the database disconnects all its listeners"
            : null;
}
