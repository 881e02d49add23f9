namespace Dcp.Server.Pools;

/// <summary>One of a pool's servers, as far as it matters for a stall.</summary>
/// <param name="UnusedTime">The time for which a client has held it without running anything; otherwise zero.</param>
internal readonly record struct HeldServer(bool IsPinned, TimeSpan UnusedTime);

/// <summary>
/// A pool is stalled if clients wait while all its servers are held, and none runs anything. The holders may be waiting
/// for those very clients, and then only a further server helps. They may also be calling a slow service, which looks
/// the same. So a stall never takes a slot from a busy or a connected neighbour.
/// </summary>
internal static class PoolStall
{
    internal static readonly TimeSpan MinDuration = TimeSpan.FromSeconds(1);

    /// <summary>Pinned servers count only if there are no others, because their work frees no server.</summary>
    internal static bool Exists(TimeSpan longestWait, IReadOnlyList<HeldServer> servers)
    {
        var ignoresPins = servers.Any(server => !server.IsPinned);
        return longestWait >= MinDuration
            && servers.All(server => server.UnusedTime >= MinDuration || (server.IsPinned && ignoresPins));
    }

    internal static long GetUnusedSince(ServerConnection server, long now) =>
        server is not { State: ServerState.Active, LinkedClientId: not 0 } ? now
        : OpenBatches.GetIdleSince(server, now) is { } idleSince ? idleSince
        : server.Replies.IsBusy ? now
        : Math.Max(server.QuietSince, server.RequestedAt);
}
