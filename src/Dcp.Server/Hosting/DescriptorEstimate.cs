using Dcp.Server.Config;

namespace Dcp.Server.Hosting;

/// <summary>
/// Compares the number of descriptors that a configuration may need with the operating system's limit. Both are logged
/// at the start.
/// </summary>
internal static class DescriptorEstimate
{
    /// <summary>For listeners, logs and event loops.</summary>
    private const int Overhead = 10;

    internal static string Describe(DcpConfig config, long limit) =>
        $"kernel file descriptor limit: {limit} (hard: {limit}); max_client_conn: {config.Pooler.MaxClientConn}, max expected fd use: {Estimate(config)}";

    private static long Estimate(DcpConfig config)
    {
        long sum = Overhead + config.Pooler.MaxClientConn;
        var userCount = Math.Max(1, config.Secrets.Names.Count());
        foreach (var database in config.Databases.Values)
        {
            var settings = config.GetSettings(database);
            var size = (long)settings.PoolSize + settings.ReserveServers;
            var serverCount = database.User is null ? size * userCount : size;
            sum += settings.MaxDbConnections > 0 ? Math.Min(serverCount, settings.MaxDbConnections) : serverCount;
        }

        // A frontend's client needs a second connection to its server.
        return sum + config.Frontends.Sum(frontend => 2L * frontend.MaxConn);
    }
}
