using Dcp.Server.Admin;
using Dcp.Server.Config;
using Dcp.Server.QueryStats;
using Dcp.Server.Web.Exporters;

namespace Dcp.Server.Web.Otlp;

/// <summary>
/// Sends all metrics to a receiver of OTLP, at each interval and at the end, and statements as spans. Metrics that do
/// not arrive are not sent again, because counters only grow and the next message includes them; spans are sent again
/// if the receiver asks for that or cannot be reached, and otherwise counted as lost. Shares no thread with the
/// reactors. Any thread.
/// </summary>
internal sealed class OtlpExporter(IPoolerControl control, TimeProvider clock) : IAsyncDisposable
{
    /// <summary>Limit of statements in one message.</summary>
    private const int MaxSpansPerBatch = 512;

    private static readonly TimeSpan s_spanInterval = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private CancellationTokenSource? _stopSource;
    private MetricsConfig? _config;
    private Task _loopTask = Task.CompletedTask;

    /// <summary>Starts, changes or stops (null) the export. Returns at once.</summary>
    internal void Configure(MetricsConfig? config)
    {
        lock (_lock)
        {
            if (Equals(config, _config))
                return;
            _config = config;
            _stopSource?.Cancel();
            _stopSource = null;
            if (config is null)
                return;
            _stopSource = new CancellationTokenSource();
            var (previousLoop, stopToken) = (_loopTask, _stopSource.Token);
            _loopTask = control.Host.Log.WatchAsync(
                Task.Run(
                    async () =>
                    {
                        await previousLoop.ConfigureAwait(false);
                        await Task.WhenAll(SendMetricsAsync(config, stopToken), SendSpansAsync(config, stopToken))
                            .ConfigureAwait(false);
                    },
                    CancellationToken.None
                ),
                "otlp"
            );
        }
    }

    public async ValueTask DisposeAsync()
    {
        Task loop;
        lock (_lock)
        {
            _stopSource?.Cancel();
            loop = _loopTask;
        }

        await loop.ConfigureAwait(false);
    }

    private async Task SendMetricsAsync(MetricsConfig config, CancellationToken stopToken)
    {
        if (config.OtlpEndpoint is not { } endpoint)
            return;
        var resource = CreateResource(config);
        using OtlpSender sender = new(
            "metrics",
            endpoint,
            config.OtlpInterval,
            config,
            control.Version,
            control.Host.Log,
            clock
        );
        await sender
            .RunAsync(
                (timeout, cancellation) =>
                    sender.SendAsync(
                        OtlpMetrics.Write(
                            MetricsCollector.Collect(control, clock),
                            resource,
                            control.Version,
                            control.StartedAt,
                            clock.GetUtcNow()
                        ),
                        timeout,
                        cancellation
                    ),
                stopToken
            )
            .ConfigureAwait(false);
    }

    private async Task SendSpansAsync(MetricsConfig config, CancellationToken stopToken)
    {
        if (config.TracesEndpoint is not { } endpoint)
            return;
        var resource = CreateResource(config);
        var interval = config.OtlpInterval < s_spanInterval ? config.OtlpInterval : s_spanInterval;
        using OtlpSender sender = new("spans", endpoint, interval, config, control.Version, control.Host.Log, clock);
        List<StatementSpan> batch = [];
        await sender
            .RunAsync(
                async (timeout, cancellation) =>
                {
                    while (
                        await TrySendBatchAsync(sender, batch, resource, timeout, cancellation).ConfigureAwait(false)
                    ) { }
                },
                stopToken
            )
            .ConfigureAwait(false);
        control.Host.Spans.RecordOutcome(batch.Count, isSent: false);
    }

    /// <summary>Sends the oldest spans. False if there are none, or if the receiver did not accept them.</summary>
    /// <param name="batch">Spans that wait for a retry, before and after the call.</param>
    private async Task<bool> TrySendBatchAsync(
        OtlpSender sender,
        List<StatementSpan> batch,
        IReadOnlyList<KeyValuePair<string, string>> resource,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        var queue = control.Host.Spans;
        batch.AddRange(queue.Dequeue(MaxSpansPerBatch - batch.Count));
        if (batch.Count == 0)
            return false;
        OtlpResult? result = null;
        try
        {
            var body = OtlpSpans.Write(batch, control.Host.Registry.Config, resource, control.Version);
            result = await sender.SendAsync(body, timeout, cancellation).ConfigureAwait(false);
            return result.RejectedCount is not null;
        }
        finally
        {
            if (result is not { IsRetryable: true })
            {
                var lostCount = (int)Math.Min(result?.RejectedCount ?? ulong.MaxValue, (ulong)batch.Count);
                queue.RecordOutcome(lostCount, isSent: false);
                queue.RecordOutcome(batch.Count - lostCount, isSent: true);
                batch.Clear();
            }
        }
    }

    /// <summary>
    /// The description of this process for receivers, by OpenTelemetry's conventions for resources. Values from the
    /// configuration take precedence.
    /// </summary>
    private KeyValuePair<string, string>[] CreateResource(MetricsConfig config)
    {
        Dictionary<string, string> attributes = new(StringComparer.Ordinal)
        {
            ["service.name"] = "dcp",
            ["service.version"] = OtlpMessage.GetVersionNumber(control.Version),

            // The id stays the same after a restart, and differs between processes on a host.
            ["service.instance.id"] = $"{Environment.MachineName}:{control.Host.Settings.ListenPort}",
            ["host.name"] = Environment.MachineName,
        };
        foreach (var (name, value) in config.Attributes)
            attributes[name] = value;
        return [.. attributes];
    }
}
