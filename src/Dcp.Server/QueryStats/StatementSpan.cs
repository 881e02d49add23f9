using Dcp.Server.Sql;

namespace Dcp.Server.QueryStats;

/// <summary>One call of a statement, for a receiver of traces. Immutable.</summary>
internal sealed record StatementSpan(StatementOwner Owner, StoredFingerprint Fingerprint)
{
    /// <summary>The application's span; unknown if the statement begins a trace.</summary>
    internal TraceParent Parent { get; init; }

    internal DateTimeOffset EndedAt { get; init; }

    internal TimeSpan WaitTime { get; init; }

    internal TimeSpan DatabaseTime { get; init; }

    internal TimeSpan SendTime { get; init; }

    internal long Rows { get; init; }

    /// <summary>The SQLSTATE of its error; empty if that is unknown, null if there was none.</summary>
    internal string? ErrorSqlState { get; init; }

    /// <summary>The host that ran it, or the path of its Unix socket.</summary>
    internal string Host { get; init; } = "";

    /// <summary>0 for a Unix socket.</summary>
    internal int Port { get; init; }

    /// <summary>The database product, as OpenTelemetry names it.</summary>
    internal string DbSystemName { get; init; } = "";
}
