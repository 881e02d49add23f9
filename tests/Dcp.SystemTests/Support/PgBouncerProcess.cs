namespace Dcp.SystemTests.Support;

/// <summary>The distribution's PgBouncer, the peer that dcp is compared with.</summary>
public static class PgBouncerProcess
{
    private const string Program = "/usr/sbin/pgbouncer";

    /// <param name="port">Port to listen on; null for a free one.</param>
    /// <exception cref="PoolerStartException">PgBouncer did not accept the file.</exception>
    public static Task<PoolerProcess> StartAsync(PoolerConfig config, int? port = null)
    {
        // dcp may have had the same file.
        config.Settings.Remove(PoolerConfig.Reactors);
        config.Settings.Remove(PoolerConfig.AuditDelay);
        return PoolerProcess.StartAsync(config, port, directory => [Program, Path.Combine(directory, "pooler.ini")]);
    }
}
