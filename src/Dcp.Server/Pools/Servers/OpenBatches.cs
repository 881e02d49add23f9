using System.Runtime.CompilerServices;

namespace Dcp.Server.Pools;

/// <summary>
/// Tells a forgotten cursor from one that its client keeps fetching. Both are one long batch without a Sync. Comparing
/// samples spares the relay a timestamp for each message. Any thread.
/// </summary>
internal static class OpenBatches
{
    private static readonly ConditionalWeakTable<ServerConnection, Sample> s_samples = [];

    /// <summary>
    /// The time since which the client has had all answers and sent nothing; null outside such a pause.
    /// </summary>
    internal static long? GetIdleSince(ServerConnection server, long now)
    {
        if (!server.Replies.AwaitsSync)
            return null;
        var position = server.Replies.NextPosition;
        if (!s_samples.TryGetValue(server, out var sample) || sample.Position != position)
            s_samples.AddOrUpdate(server, sample = new Sample(position, now));
        return Math.Min(sample.Timestamp, now);
    }

    private sealed record Sample(long Position, long Timestamp);
}
