namespace Dcp.Server.Targets;

/// <summary>The TCP settings that dcp sends to a database when it logs in.</summary>
internal enum KeepAliveLevel : byte
{
    None,

    /// <summary>The three tcp_keepalives settings.</summary>
    Probes,

    /// <summary>The tcp_keepalives settings and tcp_user_timeout.</summary>
    Full,
}
