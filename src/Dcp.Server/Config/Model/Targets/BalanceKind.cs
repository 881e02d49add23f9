namespace Dcp.Server.Config;

/// <summary>The policy that chooses the target of a new connection, in HAProxy's words.</summary>
public enum BalanceKind
{
    /// <summary>In turn, as often as the weights say.</summary>
    RoundRobin,

    /// <summary>The target with the fewest connections relative to its weight.</summary>
    LeastConn,

    /// <summary>The first target that has a free slot.</summary>
    First,

    /// <summary>A client always gets the same target, chosen by its address, as long as that is up.</summary>
    Source,

    /// <summary>The target with the fewest connections among a few random ones.</summary>
    Random,

    /// <summary>Pools only: stay with a target until it fails (libpq's load_balance_hosts = disable).</summary>
    Disable,
}

internal static class BalanceKindLabels
{
    internal static string ToLabel(this BalanceKind kind) =>
        kind switch
        {
            BalanceKind.RoundRobin => "roundrobin",
            BalanceKind.LeastConn => "leastconn",
            BalanceKind.First => "first",
            BalanceKind.Source => "source",
            BalanceKind.Random => "random",
            BalanceKind.Disable => "disable",
            _ => throw new ArgumentOutOfRangeException(nameof(kind)),
        };
}
