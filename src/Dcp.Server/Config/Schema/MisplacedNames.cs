namespace Dcp.Server.Config.Schema;

/// <summary>
/// Names that people know from another section, from libpq or from PostgreSQL. The most similar spelling would suggest
/// the wrong setting for them.
/// </summary>
internal static class MisplacedNames
{
    /// <summary>The setting of [pgbouncer] that an unknown name there stands for; null if there is none.</summary>
    internal static string? FindForSetting(string name) =>
        name.ToLowerInvariant() switch
        {
            "pool_size" or "max_pool_size" => "default_pool_size",
            "max_connections" or "max_clients" or "max_client_connections" => "max_client_conn",
            "port" => "listen_port",
            "listen_addresses" => "listen_addr",
            var other => FindForKey(other),
        };

    /// <summary>The setting of [pgbouncer] that an unknown key of an entry stands for; null if there is none.</summary>
    internal static string? FindForKey(string name) =>
        name.ToLowerInvariant() switch
        {
            "sslmode" => "server_tls_sslmode",
            "sslrootcert" => "server_tls_ca_file",
            "sslcert" => "server_tls_cert_file",
            "sslkey" => "server_tls_key_file",
            _ => null,
        };
}
