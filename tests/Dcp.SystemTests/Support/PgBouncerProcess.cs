namespace Dcp.SystemTests.Support;

/// <summary>The distribution's PgBouncer, the peer that dcp is compared with.</summary>
public static class PgBouncerProcess
{
    private const string ProgramPath = "/usr/sbin/pgbouncer";

    /// <param name="port">Port to listen on; null for a free one.</param>
    /// <exception cref="PoolerStartException">PgBouncer did not accept the file.</exception>
    public static Task<PoolerProcess> StartAsync(PoolerConfig config, int? port = null)
    {
        Prerequisites.RequirePackages("pgbouncer");
        // The configuration may have been used for dcp, so remove the settings that only dcp has.
        config.Settings.Remove(PoolerConfig.ReactorsSetting);
        config.Settings.Remove(PoolerConfig.AuditDelaySetting);
        return PoolerProcess.StartAsync(config, port, directory =>
            [ProgramPath, Path.Combine(directory, "pooler.ini")]
        );
    }
}
