namespace Dcp.Server.Config;

/// <summary>Resolves the settings that apply after the overrides of database and user entries.</summary>
public static class EffectiveSettings
{
    /// <summary>The path of the metrics on CockroachDB's nodes.</summary>
    public const string CockroachMetricsPath = "/_status/vars";

    /// <summary>
    /// The settings of a database's pools and clients: a user's settings override the database's, which override the
    /// global ones.
    /// </summary>
    /// <param name="user">For a pool, the user that its servers log in as. For a client, the user that it logged in as,
    /// even if there is a forced user.</param>
    public static PoolerSettings GetSettings(this DcpConfig config, DatabaseConfig? database, string? user = null)
    {
        var settings = database is null ? config.Pooler : database.Overrides.ApplyTo(config.Pooler);
        return user is not null && config.FindUser(user) is { } entry ? entry.Overrides.ApplyTo(settings) : settings;
    }

    /// <summary>
    /// The source of a database's load: the configured one, or for CockroachDB the same port as the readiness check.
    /// </summary>
    public static CheckMethod GetLoadSignalSource(DatabaseConfig database) =>
        database.AutoPoolSignals
        ?? (
            database is { Dialect.HasHttpMetrics: true, Check.Method: { Kind: CheckKind.Http } check }
                ? check with
                {
                    Path = CockroachMetricsPath,
                }
                : CheckMethod.None
        );
}
