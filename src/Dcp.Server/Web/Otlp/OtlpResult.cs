namespace Dcp.Server.Web.Otlp;

/// <summary>The outcome of one message to a receiver.</summary>
/// <param name="Problem">Null if the receiver has accepted all of it.</param>
internal sealed record OtlpResult(string? Problem)
{
    /// <summary>Number of rejected points or spans of an accepted message; null if it was not accepted.</summary>
    internal ulong? RejectedCount { get; init; }

    /// <summary>The receiver is overloaded or restarting, and may accept the same message later.</summary>
    internal bool IsRetryable { get; init; }

    /// <summary>The time that the receiver asks dcp to wait; null if it names none.</summary>
    internal TimeSpan? RetryAfter { get; init; }
}
