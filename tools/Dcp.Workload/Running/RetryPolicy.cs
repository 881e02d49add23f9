namespace Dcp.Workload.Running;

/// <summary>
/// Limits the retries of a transaction and spaces them with exponential backoff, from <see cref="InitialDelay"/> up to
/// <see cref="MaxDelay"/>. Each delay is jittered to between half and all of its value, so that conflicting
/// transactions do not collide again.
/// </summary>
internal sealed record RetryPolicy
{
    public static RetryPolicy Default { get; } = new();

    /// <summary>Maximum retries per transaction, after which it counts as an error.</summary>
    public int MaxRetries { get; init; } = 10;

    public TimeSpan InitialDelay { get; init; } = TimeSpan.FromMilliseconds(50);

    public TimeSpan MaxDelay { get; init; } = TimeSpan.FromSeconds(2);

    /// <param name="retry">The zero-based retry number.</param>
    /// <returns>The delay, or null if the retries are exhausted.</returns>
    public TimeSpan? GetDelay(int retry, Random random)
    {
        if (retry >= MaxRetries)
            return null;
        var backoffSeconds = InitialDelay.TotalSeconds * Math.Pow(2, retry);
        return TimeSpan.FromSeconds(
            Math.Min(backoffSeconds, MaxDelay.TotalSeconds) * (0.5 + (random.NextDouble() / 2))
        );
    }
}
