using Dcp.Server.Telemetry;
using Microsoft.AspNetCore.Http;

namespace Dcp.Server.Web.Dashboard;

/// <summary>
/// Sends the state of dcp to all browsers that show the page, once a second, as server-sent events. The state is
/// serialized once for all browsers, and only while there are any. Slow readers miss some events, and Kestrel
/// disconnects browsers that do not read. Any thread.
/// </summary>
internal sealed class LiveFeed(StatusWriter statusWriter, PoolerLog log, TimeProvider clock) : IDisposable
{
    /// <summary>Limit of simultaneous browsers.</summary>
    internal const int MaxSubscribers = 50;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _stopSource = new();
    private TaskCompletionSource<byte[]> _nextStatus = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _loopTask = Task.CompletedTask;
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
            using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(
                context.RequestAborted,
                _stopSource.Token
            );
            context.Response.ContentType = "text/event-stream";
            context.Response.Headers["X-Accel-Buffering"] = "no";
            await SendAsync(context, statusWriter.Write(), linkedSource.Token).ConfigureAwait(false);
            while (hasAccess())
            {
                var statusJson = await Volatile
                    .Read(ref _nextStatus)
                    .Task.WaitAsync(linkedSource.Token)
                    .ConfigureAwait(false);
                await SendAsync(context, statusJson, linkedSource.Token).ConfigureAwait(false);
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
        await _stopSource.CancelAsync().ConfigureAwait(false);
        Task loop;
        lock (_lock)
            loop = _loopTask;
        await loop.ConfigureAwait(false);
    }

    public void Dispose() => _stopSource.Dispose();

    private bool TrySubscribe()
    {
        lock (_lock)
        {
            if (_subscriberCount >= MaxSubscribers || _stopSource.IsCancellationRequested)
                return false;
            _subscriberCount++;
            if (_loopTask.IsCompleted)
                _loopTask = log.WatchAsync(Task.Run(BroadcastLoopAsync), "web: feed");
            return true;
        }
    }

    private async Task BroadcastLoopAsync()
    {
        using PeriodicTimer timer = new(s_interval, clock);
        try
        {
            while (await timer.WaitForNextTickAsync(_stopSource.Token).ConfigureAwait(false))
            {
                lock (_lock)
                {
                    if (_subscriberCount == 0)
                    {
                        // Under the lock, so that the next browser finds that the loop has ended, and starts another.
                        _loopTask = Task.CompletedTask;
                        return;
                    }
                }

                var statusJson = statusWriter.Write();
                Interlocked
                    .Exchange(ref _nextStatus, new(TaskCreationOptions.RunContinuationsAsynchronously))
                    .SetResult(statusJson);
            }
        }
        catch (OperationCanceledException)
        {
            // The process ends.
        }
    }

    private static async Task SendAsync(HttpContext context, byte[] statusJson, CancellationToken cancellation)
    {
        var body = context.Response.Body;
        await body.WriteAsync("data: "u8.ToArray(), cancellation).ConfigureAwait(false);
        await body.WriteAsync(statusJson, cancellation).ConfigureAwait(false);
        await body.WriteAsync("\n\n"u8.ToArray(), cancellation).ConfigureAwait(false);
        await body.FlushAsync(cancellation).ConfigureAwait(false);
    }
}
