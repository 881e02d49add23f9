namespace Dcp.Server.Pools;

/// <summary>The reason why a server was lost, as far as it decides whether its work may run again.</summary>
internal enum LossCause : byte
{
    /// <summary>The host was shut down, has become silent, or was replaced. No statement has caused that.</summary>
    HostStopped,

    /// <summary>The connection broke, and its host still accepts new ones.</summary>
    Network,

    /// <summary>The host has crashed. Any statement that was running may be the reason.</summary>
    Crash,

    /// <summary>The database has ended this session on purpose: pg_terminate_backend, or one of its timeouts.</summary>
    Terminated,
}
