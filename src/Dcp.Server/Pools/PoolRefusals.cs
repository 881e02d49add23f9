namespace Dcp.Server.Pools;

/// <summary>The statements of dcp's that a pool's database has refused, and that dcp avoids. Any thread.</summary>
internal sealed class PoolRefusals
{
    /// <summary>Custom settings for which a server's loaded library has rejected a client's value.</summary>
    internal ParameterValues Settings { get; set; } = ParameterValues.Empty;

    /// <summary>One of the pool's roles may not call set_config, so dcp uses SET.</summary>
    internal bool SetConfig { get; set; }

    /// <summary>One of the pool's roles may not call pg_notify, so dcp uses NOTIFY.</summary>
    internal bool PgNotify { get; set; }
}
