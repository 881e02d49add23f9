namespace Dcp.Net;

/// <summary>
/// Runs calls that may block for seconds, such as the lookup of a name, each on a thread of its own. The thread pool
/// has few threads, which TLS handshakes, passwords and RELOAD need.
/// </summary>
/// <param name="threadName">The name of the threads.</param>
/// <param name="maxThreads">Limit of simultaneous calls; others wait.</param>
#pragma warning disable CA1001 // It lives as long as the process, and its semaphore has no operating system handle.
public sealed class BlockingCallRunner(string threadName, int maxThreads)
#pragma warning restore CA1001
{
    private readonly SemaphoreSlim _threadSlots = new(maxThreads);

    /// <summary>Runs the call on its own thread. Thread-safe.</summary>
    public async Task<T> RunAsync<T>(Func<T> call)
    {
        await _threadSlots.WaitAsync().ConfigureAwait(false);
        try
        {
            return await StartAsync(call).ConfigureAwait(false);
        }
        finally
        {
            _threadSlots.Release();
        }
    }

    private Task<T> StartAsync<T>(Func<T> call)
    {
        try
        {
            return Task.Factory.StartNew(
                () =>
                {
                    Thread.CurrentThread.Name = threadName;
                    return call();
                },
                CancellationToken.None,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            );
        }
        catch (TaskSchedulerException)
        {
            // The system allows no more threads.
            return Task.Run(call);
        }
    }
}
