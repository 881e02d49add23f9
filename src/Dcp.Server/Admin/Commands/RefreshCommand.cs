using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Admin.Commands;

/// <summary><c>REFRESH [db]</c>: checks for changes in the database now, and answers when it is done.</summary>
internal sealed class RefreshCommand() : NodeCommand("REFRESH")
{
    internal override async Task RunLocalAsync(CommandContext context)
    {
        if (context.FindPools("refresh") is not { } pools)
            return;

        context.LogCommand(Name);
        var refresh = RefreshAsync([.. pools], context.Reactor);
        if (!await context.WaitUntilAsync(() => refresh.IsCompleted))
            return;

        if (await refresh is [var first, ..] failures)
            context.Error(
                first,
                SqlState.ObjectNotInPrerequisiteState,
                failures.Length > 1 ? string.Join('\n', failures[1..]) : null
            );
        else
            context.Complete(Name);
    }

    /// <summary>Returns the failures. A pool without a server checks at its next login.</summary>
    private static async Task<string[]> RefreshAsync(Pool[] pools, Reactor reactor)
    {
        var refreshNumbers = pools
            .Select(pool => pool.Database.Schema)
            .Distinct()
            .ToDictionary(schema => schema, schema => schema.RequireRefresh());
        List<string> failures = [];

        // A standby may not have the change yet, so the primary's catalog comes first.
        foreach (
            var pool in pools
                .Where(pool => pool.CountServers(_ => true) > 0)
                .OrderBy(pool => pool.Database.Parent is not null)
        )
        {
            if (await RefreshAsync(pool, refreshNumbers[pool.Database.Schema], reactor) is { } reason)
                failures.Add($"could not refresh {pool.Database.Name}/{pool.User.Name}: {reason}");
        }

        return [.. failures];
    }

    private static async Task<string?> RefreshAsync(Pool pool, long refreshNumber, Reactor reactor)
    {
        if (pool.Constraints.IsPaused)
            return "it is paused";
        if (await pool.BorrowAsync(reactor, pool.Settings.EffectiveConnectTimeout) is not { } server)
            return "no server connection became free";

        var schema = pool.Database.Schema;
        if (!await schema.HasRefreshedAsync(refreshNumber))
            await schema.RefreshAsync(server);

        var failure = !await schema.HasRefreshedAsync(refreshNumber)
            ? "its catalog could not be read"
            : await pool.Database.Watch.CheckNowAsync(server);
        if (server.IsUsable)
            pool.Return(server);
        else
            pool.Discard(server, CloseReason.ServerLost);
        return failure;
    }
}
