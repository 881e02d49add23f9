namespace Dcp.Cluster.Processes;

/// <summary>Waits for changes that Corosync and Pacemaker do not report.</summary>
internal static class Polling
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_retryTimeout = TimeSpan.FromSeconds(60);

    /// <summary>
    /// Retries a cleanup step until it succeeds, so that the cluster is not left in a temporary state.
    /// </summary>
    /// <exception cref="ClusterException">The step still fails after a minute.</exception>
    internal static Task RetryAsync(Func<Task> step) =>
        UntilAsync(
            async () =>
            {
                await step();
                return true;
            },
            s_retryTimeout
        );

    /// <summary>
    /// Repeats a check until it succeeds; false if it has not when the time is over. A daemon that does not answer yet
    /// is asked again.
    /// </summary>
    /// <exception cref="ClusterException">There is still no answer when the time is over.</exception>
    internal static Task<bool> UntilAsync(
        Func<Task<bool>> check,
        TimeSpan timeout,
        CancellationToken cancellation = default
    ) => UntilAsync(check, timeout, TimeProvider.System, cancellation);

    /// <inheritdoc cref="UntilAsync(Func{Task{bool}}, TimeSpan, CancellationToken)"/>
    internal static async Task<bool> UntilAsync(
        Func<Task<bool>> check,
        TimeSpan timeout,
        TimeProvider clock,
        CancellationToken cancellation = default
    )
    {
        for (var startedAt = clock.GetTimestamp(); ; )
        {
            var isLastAttempt = clock.GetElapsedTime(startedAt) > timeout;
            try
            {
                if (await check())
                    return true;
            }
            catch (ClusterException) when (!isLastAttempt)
            {
                // The daemon is starting or busy.
            }
            if (isLastAttempt)
                return false;
            await Task.Delay(s_interval, clock, cancellation);
        }
    }
}
