using System.Collections.Concurrent;
using System.Net;
using Dcp.SystemTests.Support;

namespace Dcp.Tests.Web;

/// <summary>A receiver of OTLP over HTTP: stores valid requests, and answers as configured.</summary>
internal sealed class OtlpReceiver : IAsyncDisposable
{
    private readonly HttpListener _listener = new();
    private readonly Task _serveTask;
    private readonly SemaphoreSlim _requestSignal = new(0);

    /// <summary>Ends the accept loop: GetContextAsync may never complete on a listener that is being closed.</summary>
    private readonly CancellationTokenSource _stopSource = new();

    internal OtlpReceiver(int? port = null)
    {
        Port = port ?? Ports.Reserve();
        _listener.Prefixes.Add($"http://127.0.0.1:{Port}/");
        _listener.Start();
        _serveTask = Task.Run(ServeAsync);
    }

    internal int Port { get; }

    internal ConcurrentQueue<(string Path, string? Type, string? Key, byte[] Body)> Requests { get; } = new();

    internal int ResponseStatus { get; set; } = 200;

    internal string? RetryAfter { get; set; }

    internal byte[] ResponseBody { get; set; } = [];

    /// <summary>Waits for the next request, and dequeues it.</summary>
    internal async Task<(string Path, string? Type, string? Key, byte[] Body)> ReadRequestAsync()
    {
        Assert.True(
            await _requestSignal.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken),
            "no metrics came"
        );
        Assert.True(Requests.TryDequeue(out var request));
        return request;
    }

    public async ValueTask DisposeAsync()
    {
        await _stopSource.CancelAsync();
        _listener.Close();
        await _serveTask;
        _stopSource.Dispose();
        _requestSignal.Dispose();
    }

    private async Task ServeAsync()
    {
        while (!_stopSource.IsCancellationRequested)
        {
            try
            {
                var context = await _listener.GetContextAsync().WaitAsync(_stopSource.Token);
                using MemoryStream body = new();
                await context.Request.InputStream.CopyToAsync(body);
                var request = (
                    context.Request.Url!.AbsolutePath,
                    context.Request.ContentType,
                    context.Request.Headers["X-Key"],
                    body.ToArray()
                );
                context.Response.StatusCode = ResponseStatus;
                if (RetryAfter is { } retryAfter)
                    context.Response.AddHeader("Retry-After", retryAfter);
                context.Response.ContentType = "application/x-protobuf";
                await context.Response.OutputStream.WriteAsync(ResponseBody);
                context.Response.Close();
                Requests.Enqueue(request);
            }
            catch (Exception e)
                when (e
                        is HttpListenerException
                            or InvalidOperationException
                            or IOException
                            or OperationCanceledException
                )
            {
                // The receiver is stopping, or the client left before the response, as an exporter does at shutdown.
                continue;
            }

            _requestSignal.Release();
        }
    }
}
