namespace Dcp.Server.Config;

/// <summary>A target as written: a <c>server</c> of a frontend, or a host of a database.</summary>
public sealed record TargetEntry
{
    public const int MaxWeight = 256;

    public required string Name { get; init; }

    public required Target Target { get; init; }

    public Position At { get; init; }

    /// <summary>The weight; 0 for no new connections.</summary>
    public int Weight { get; init; } = 1;

    /// <summary>Used only if no other target is up.</summary>
    public bool IsBackup { get; init; }

    /// <summary>Limit of simultaneous connections; 0 for none.</summary>
    public int MaxConn { get; init; }

    /// <summary>Time until a target that has come back gets its full share.</summary>
    public TimeSpan SlowStart { get; init; }

    /// <summary>The target's connections are closed when it goes down.</summary>
    public bool ClosesConnectionsWhenDown { get; init; }

    /// <summary>The PROXY header for the target.</summary>
    public ProxyProtocol SendProxy { get; init; }

    /// <summary>Checks send a PROXY header whatever their port.</summary>
    public bool CheckSendsProxy { get; init; }

    /// <summary>The PROXY header for checks. As in HAProxy, a check with its own port sends none by default.</summary>
    public ProxyProtocol CheckProxyProtocol =>
        CheckSendsProxy ? (SendProxy == ProxyProtocol.V2 ? ProxyProtocol.V2 : ProxyProtocol.V1)
        : Check.Method.Port is null ? SendProxy
        : ProxyProtocol.None;

    /// <summary>Out of service until changed on the console.</summary>
    public bool IsDisabled { get; init; }

    public CheckConfig Check { get; init; } = CheckConfig.None;

    /// <summary>Settings for the lag of a standby; null if it is not measured.</summary>
    public LagConfig? Lag { get; init; }
}
