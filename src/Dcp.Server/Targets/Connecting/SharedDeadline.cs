namespace Dcp.Server.Targets;

/// <summary>A time limit for several steps together, which begins now.</summary>
internal sealed class SharedDeadline(TimeProvider clock, TimeSpan timeout)
{
    private readonly long _startedAt = clock.GetTimestamp();

    internal bool IsExpired => clock.GetElapsedTime(_startedAt) >= timeout;

    /// <summary>The limit for the next step. Never zero, which would mean no limit.</summary>
    internal TimeSpan Remaining => IsExpired ? TimeSpan.FromTicks(1) : timeout - clock.GetElapsedTime(_startedAt);
}
