using System.Globalization;
using Dcp.Server.Config;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// Reads from the nearest replicas of a CockroachDB cluster, some seconds in the past (follower_reads). With
/// <c>reads</c>, only requests that may read old data do so, on servers of their own.
/// </summary>
internal static class FollowerReads
{
    /// <summary>In a session with this setting, every transaction reads the past, and none can write.</summary>
    internal const string SettingName = "default_transaction_use_follower_reads";

    /// <summary>The age of the data in seconds, which depends on the cluster's settings.</summary>
    internal const string AgeSql = "SELECT extract(epoch FROM statement_timestamp() - follower_read_timestamp())";

    /// <summary>The most by which the clocks of two nodes may differ (--max-offset).</summary>
    private static readonly TimeSpan s_maxClockOffset = TimeSpan.FromMilliseconds(500);

    /// <summary>All servers of the entry read the past.</summary>
    internal static bool AppliesToAllServers(DatabaseConfig entry) =>
        entry.FollowerReads && entry.Reads.Mode == ReadsMode.Off;

    /// <summary>
    /// Queries the age of the data that follower reads see, plus the maximum clock offset; null if the cluster does not
    /// report it.
    /// </summary>
    internal static async Task<(TimeSpan? Age, ErrorFields? Error)> QueryAgeAsync(ServerConnection server)
    {
        var result = await ServerQuery.QueryAsync(server, AgeSql);
        return double.TryParse(result.FirstValue, CultureInfo.InvariantCulture, out var seconds) && seconds >= 0
            ? (TimeSpan.FromSeconds(seconds) + s_maxClockOffset, null)
            : (null, result.Error);
    }
}
