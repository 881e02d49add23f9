using System.Net;
using System.Net.Http.Headers;
using Dcp.Server.Config;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Web.Otlp;

/// <summary>
/// Sends messages to a receiver of OTLP over HTTP. An outage is logged only when it begins and when it ends. For
/// one task at a time.
/// </summary>
/// <param name="itemName">The content of the messages: <c>metrics</c> or <c>spans</c>.</param>
internal sealed class OtlpSender(
    string itemName,
    Uri endpoint,
    TimeSpan interval,
    MetricsConfig config,
    string version,
    PoolerLog log,
    TimeProvider clock
) : IDisposable
{
    private static readonly TimeSpan s_shutdownTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_connectionLifetime = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan s_maxBackoff = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_maxRetryAfter = TimeSpan.FromHours(1);

    private readonly HttpClient _http = new(
        new SocketsHttpHandler
        {
            PooledConnectionLifetime = s_connectionLifetime,
            AllowAutoRedirect = false,
            UseCookies = false,
        }
    )
    {
        Timeout = Timeout.InfiniteTimeSpan,
    };

    private string? _lastProblem;

    /// <summary>Minimum time between the last message and the next one.</summary>
    private TimeSpan _nextPause;

    /// <summary>The pause after the next retryable failure without Retry-After.</summary>
    private TimeSpan _backoff;

    /// <summary>
    /// Calls <paramref name="send"/> with its time limit: at each interval, and a last time at the end, unless the
    /// receiver was unreachable before.
    /// </summary>
    internal async Task RunAsync(Func<TimeSpan, CancellationToken, Task> send, CancellationToken stopToken)
    {
        log.Note($"otlp: sending {itemName} to {endpoint}");
        using PeriodicTimer timer = new(interval, clock);
        try
        {
            while (await timer.WaitForNextTickAsync(stopToken).ConfigureAwait(false))
            {
                await send(config.OtlpTimeout, stopToken).ConfigureAwait(false);
                await Task.Delay(_nextPause, clock, stopToken).ConfigureAwait(false);
                _nextPause = TimeSpan.Zero;
            }
        }
        catch (OperationCanceledException)
        {
            if (_lastProblem is null)
                await send(
                        config.OtlpTimeout < s_shutdownTimeout ? config.OtlpTimeout : s_shutdownTimeout,
                        CancellationToken.None
                    )
                    .ConfigureAwait(false);
        }
    }

    /// <summary>Sends a message. After a retryable failure, <see cref="RunAsync"/> pauses.</summary>
    internal async Task<OtlpResult> SendAsync(byte[] body, TimeSpan timeout, CancellationToken stopToken)
    {
        var result = await TrySendAsync(body, timeout, stopToken).ConfigureAwait(false);
        if (result.IsRetryable)
        {
            _nextPause = result.RetryAfter is { } retryAfter ? Clamp(retryAfter, s_maxRetryAfter) : _backoff;
            _backoff = Clamp((_backoff * 2) + interval, s_maxBackoff);
        }
        else
        {
            _backoff = TimeSpan.Zero;
        }

        var retryDelay = _nextPause > interval ? _nextPause : interval;
        if (result.Problem is not null && _lastProblem is null)
            log.Warn($"otlp: {endpoint}: {result.Problem}; retrying in {retryDelay.TotalSeconds:0.###} s");
        else if (result.Problem is null && _lastProblem is not null)
            log.Note($"otlp: {endpoint} is accepting {itemName} again");
        _lastProblem = result.Problem;
        return result;
    }

    public void Dispose() => _http.Dispose();

    private static TimeSpan Clamp(TimeSpan time, TimeSpan max) => new(Math.Clamp(time.Ticks, 0, max.Ticks));

    /// <summary>Reads a refusal. https://opentelemetry.io/docs/specs/otlp/#retryable-response-codes</summary>
    private OtlpResult ReadRejection(HttpResponseMessage response) =>
        new($"returned {(int)response.StatusCode} {response.ReasonPhrase}")
        {
            IsRetryable =
                response.StatusCode
                    is HttpStatusCode.TooManyRequests
                        or HttpStatusCode.BadGateway
                        or HttpStatusCode.ServiceUnavailable
                        or HttpStatusCode.GatewayTimeout,
            RetryAfter = response.Headers.RetryAfter is { } retryAfter
                ? retryAfter.Delta ?? (retryAfter.Date - clock.GetUtcNow())
                : null,
        };

    private async Task<OtlpResult> TrySendAsync(byte[] body, TimeSpan timeout, CancellationToken stopToken)
    {
        using CancellationTokenSource deadline = new(timeout, clock);
        using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(stopToken, deadline.Token);
        try
        {
            using HttpRequestMessage request = new(HttpMethod.Post, endpoint) { Content = new ByteArrayContent(body) };
            request.Content.Headers.ContentType = new MediaTypeHeaderValue(OtlpMessage.ContentType);
            request.Headers.UserAgent.ParseAdd($"dcp/{OtlpMessage.GetVersionNumber(version)}");
            foreach (var (name, value) in config.Headers)
                request.Headers.TryAddWithoutValidation(name, value);
            using var response = await _http
                .SendAsync(request, HttpCompletionOption.ResponseHeadersRead, linkedSource.Token)
                .ConfigureAwait(false);
            return response.IsSuccessStatusCode
                ? await OtlpResponse.ReadAsync(response, itemName, linkedSource.Token).ConfigureAwait(false)
                : ReadRejection(response);
        }
        catch (OperationCanceledException) when (!stopToken.IsCancellationRequested)
        {
            return new OtlpResult($"no response within {timeout.TotalSeconds:0.###} s");
        }
        catch (Exception exception) when (exception is HttpRequestException or IOException)
        {
            // After a later failure, the receiver may have the message already, or fail at it every time.
            var isUnsent =
                exception is HttpRequestException
                {
                    HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError,
                };

            // A receiver that is down is not overloaded, so it needs no growing pause.
            return new OtlpResult(exception.Message) { IsRetryable = isUnsent, RetryAfter = TimeSpan.Zero };
        }
    }
}
