using Dcp.Server.Telemetry;
using Microsoft.AspNetCore.Http;

namespace Dcp.Server.Web.Dashboard;

/// <summary>
/// Sends the state of dcp to all browsers that show the page, once a second, as server-sent events. It is written once
/// for all of them, and not at all if there are none. Slow readers miss some events, and Kestrel disconnects browsers
/// that do not read. Any thread.
/// </summary>
internal sealed class LiveFeed(StatusWriter status, PoolerLog log, TimeProvider clock) : IDisposable
{
    /// <summary>Limit of simultaneous browsers.</summary>
    internal const int MaxSubscribers = 50;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _stopping = new();
    private TaskCompletionSource<byte[]> _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _loop = Task.CompletedTask;
    private int _subscriberCount;

    /// <summary>Sends events until the browser disconnects, or loses its access.</summary>
    internal async Task ServeAsync(HttpContext context, Func<bool> hasAccess)
    {
        if (!TrySubscribe())
        {
            await HttpReply
                .WriteTextAsync(context, StatusCodes.Status503ServiceUnavailable, "too many open event streams\n")
                .ConfigureAwait(false);
            return;
        }

        try
        {
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, _stopping.Token);
            context.Response.ContentType = "text/event-stream";
            context.Response.Headers["X-Accel-Buffering"] = "no";
            await SendAsync(context, status.Write(), ended.Token).ConfigureAwait(false);
            while (hasAccess())
            {
                var state = await Volatile.Read(ref _next).Task.WaitAsync(ended.Token).ConfigureAwait(false);
                await SendAsync(context, state, ended.Token).ConfigureAwait(false);
            }
        }
        finally
        {
            lock (_lock)
                _subscriberCount--;
        }
    }

    internal async Task StopAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        Task loop;
        lock (_lock)
            loop = _loop;
        await loop.ConfigureAwait(false);
    }

    public void Dispose() => _stopping.Dispose();

    private bool TrySubscribe()
    {
        lock (_lock)
        {
            if (_subscriberCount >= MaxSubscribers || _stopping.IsCancellationRequested)
                return false;
            _subscriberCount++;
            if (_loop.IsCompleted)
                _loop = log.WatchAsync(Task.Run(LoopAsync), "web: feed");
            return true;
        }
    }

    private async Task LoopAsync()
    {
        using PeriodicTimer timer = new(s_interval, clock);
        try
        {
            while (await timer.WaitForNextTickAsync(_stopping.Token).ConfigureAwait(false))
            {
                lock (_lock)
                {
                    if (_subscriberCount == 0)
                    {
                        // Under the lock, so that the next browser finds that the loop has ended, and starts another.
                        _loop = Task.CompletedTask;
                        return;
                    }
                }

                var state = status.Write();
                Interlocked
                    .Exchange(ref _next, new(TaskCreationOptions.RunContinuationsAsynchronously))
                    .SetResult(state);
            }
        }
        catch (OperationCanceledException)
        {
            // The process ends.
        }
    }

    private static async Task SendAsync(HttpContext context, byte[] state, CancellationToken cancellation)
    {
        var body = context.Response.Body;
        await body.WriteAsync("data: "u8.ToArray(), cancellation).ConfigureAwait(false);
        await body.WriteAsync(state, cancellation).ConfigureAwait(false);
        await body.WriteAsync("\n\n"u8.ToArray(), cancellation).ConfigureAwait(false);
        await body.FlushAsync(cancellation).ConfigureAwait(false);
    }
}
