using Dcp.Wire.Authentication;

namespace Dcp.Server.Config;

/// <summary>The settings for checks of a target, in HAProxy's terms and with its defaults.</summary>
public sealed record CheckConfig
{
    public static readonly CheckConfig None = new();

    public CheckMethod Method { get; init; } = CheckMethod.None;

    /// <summary>Interval between checks of a target that is up.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Interval while the target is going up or down; null for <see cref="Interval"/>.</summary>
    public TimeSpan? FastInterval { get; init; }

    /// <summary>Interval while the target is down; null for <see cref="Interval"/>.</summary>
    public TimeSpan? DownInterval { get; init; }

    /// <summary>Number of successful checks in a row until the target is up again.</summary>
    public int Rise { get; init; } = 2;

    /// <summary>Number of failed checks in a row until the target is down.</summary>
    public int Fall { get; init; } = 3;

    /// <summary>Time limit for a whole check; null for <see cref="Interval"/> plus its round trips.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>The user for pgsql and query checks; null for the pool's user, or <c>dcp</c> in a frontend.</summary>
    public string? User { get; init; }

    public UserSecret? Password { get; init; }

    /// <summary>
    /// The database for these checks. Null for the user's name, as in libpq, or for a pool's own database.
    /// </summary>
    public string? DbName { get; init; }

    public string Query { get; init; } = "SELECT 1";

    /// <summary>The required text in the first cell of the result; null if any result is accepted.</summary>
    public string? ExpectedValue { get; init; }

    /// <summary>The required status of an HTTP check; null for 200 to 399.</summary>
    public int? ExpectedStatus { get; init; }

    /// <summary>The port of an agent that reports the target's state; null for none.</summary>
    public int? AgentPort { get; init; }

    public TimeSpan AgentInterval { get; init; } = TimeSpan.FromSeconds(2);

    public bool IsEnabled => Method.Kind != CheckKind.None;
}
