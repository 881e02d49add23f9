namespace Dcp.Server.Config;

/// <summary>
/// A <c>[frontend NAME]</c> section: connections that are passed on unchanged to one of several servers.
/// </summary>
public sealed record FrontendConfig
{
    public const string SectionKeyword = "frontend";

    public required string Name { get; init; }

    public Position At { get; init; }

    public IReadOnlyList<BindAddress> Binds { get; init; } = [];

    public BalanceChoice Balance { get; init; } = BalanceChoice.RoundRobin;

    public IReadOnlyList<TargetEntry> Servers { get; init; } = [];

    /// <summary>
    /// Limit of simultaneous connections; others wait. With 0, the limit of open files decides, with two for each
    /// connection.
    /// </summary>
    public int MaxConn { get; init; }

    /// <summary>Limit of connection attempts for one client.</summary>
    public int Retries { get; init; } = 3;

    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Time without data from the client; zero for no limit.</summary>
    public TimeSpan ClientTimeout { get; init; }

    /// <summary>Time without data from the server; zero for no limit.</summary>
    public TimeSpan ServerTimeout { get; init; }

    /// <summary>Time that a client may wait for a server; null: <see cref="ConnectTimeout"/>.</summary>
    public TimeSpan? QueueTimeout { get; init; }

    /// <summary>Replaces the client's and the server's timeout once both are connected; null to keep them.</summary>
    public TimeSpan? TunnelTimeout { get; init; }

    /// <summary>Clients begin with a PROXY header.</summary>
    public bool AcceptProxy { get; init; }

    /// <summary>Use TCP keepalive on both sides.</summary>
    public bool TcpKeepAlive { get; init; } = true;

    public int Backlog { get; init; } = 1024;

    /// <summary>Log one line for each connection.</summary>
    public bool LogsConnections { get; init; } = true;

    /// <summary>If all other servers are down, use all backups, not only the first.</summary>
    public bool UsesAllBackups { get; init; }

    /// <summary>Time without any data once both sides are connected; zero for no limit.</summary>
    public TimeSpan IdleTimeout => TunnelTimeout ?? MinNonZero(ClientTimeout, ServerTimeout);

    /// <summary>
    /// The client's timeout ends only its own direction, so that a response can still arrive. That needs a server
    /// timeout, or the connection to a frozen server would never end.
    /// </summary>
    public bool AwaitsLateResponse =>
        TunnelTimeout is null && ClientTimeout > TimeSpan.Zero && ServerTimeout > ClientTimeout;

    private static TimeSpan MinNonZero(TimeSpan first, TimeSpan second) =>
        first == TimeSpan.Zero ? second
        : second == TimeSpan.Zero || first < second ? first
        : second;
}
