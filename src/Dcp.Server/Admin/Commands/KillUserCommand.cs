using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Sql;
using Dcp.Server.Takeover;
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
    private static readonly Version s_lastVersionWithout = new(0, 5, 0);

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
        if ((oldProcessWait.Failure ?? DescribeOldVersion(context) ?? DescribeListener(pools)) is { } failure)
            context.Error(failure, SqlState.SystemError);
        else
            context.Complete($"{Name} {count}");
    }

    /// <summary>The old process is of a release that rejects this command.</summary>
    /// <param name="oldVersion">Its name and version, such as <c>dcp 0.5.0 (8cdd8a84)</c>.</param>
    internal static bool LacksCommand(string oldVersion, string ownVersion) =>
        oldVersion != ownVersion
        && oldVersion.Split(' ') is [_, var number, ..]
        && Version.TryParse(number, out var version)
        && version <= s_lastVersionWithout;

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
            session.Stop(StopRequest.UserKilled);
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

    private static string? DescribeOldVersion(CommandContext context)
    {
        return context.Control.OldProcess?.Monitor.Pools.FirstOrDefault(IsMissed) is { } missed
            ? $"the old process (pid {missed.ProcessId}, {missed.Version}) lacks KILL_USER, and may still serve this "
                + $"user; RECONNECT {Quote.Identifier(missed.Database)} disconnects all its clients of that database"
            : null;

        bool IsMissed(OldPool pool) =>
            pool.ClientCount > 0
            && LacksCommand(pool.Version, context.Control.Version)
            && (pool.User == context.Argument || context.Host.Registry.Find(pool.Database)?.Config.User is not null);
    }
}
