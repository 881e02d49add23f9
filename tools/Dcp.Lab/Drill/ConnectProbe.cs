using System.Net.Sockets;
using Dcp.Client;

namespace Dcp.Lab.Drill;

/// <summary>
/// A client that connects at an interval, regardless of its last result, and runs one query. Any thread.
/// </summary>
internal sealed class ConnectProbe(SimpleQuerySettings poolerSettings, TimeSpan interval, TimeProvider clock)
{
    private readonly Lock _gate = new();
    private TimeSpan _timeout = DrillPlan.DefaultConnectTimeout;

    internal GapTimer SuccessGaps { get; } = new(clock);

    internal string? LastError { get; private set; }

    /// <param name="timeout">The timeout for each attempt.</param>
    internal void BeginMeasurement(TimeSpan timeout)
    {
        lock (_gate)
            _timeout = timeout;
        SuccessGaps.Reset();
        LastError = null;
    }

    internal async Task RunAsync(CancellationToken cancellation)
    {
        using PeriodicTimer timer = new(interval, clock);
        while (await timer.WaitForNextTickAsync(cancellation))
            _ = TryConnectAsync();
    }

    private async Task TryConnectAsync()
    {
        TimeSpan timeout;
        lock (_gate)
            timeout = _timeout;
        using CancellationTokenSource timeoutSource = new(timeout, clock);
        try
        {
            using var client = await SimpleQueryClient.ConnectAsync(poolerSettings, timeoutSource.Token);
            await client.QueryAsync("select 1", timeoutSource.Token);
            SuccessGaps.RecordSuccess();
        }
        catch (Exception e)
            when (e is SocketException or IOException or ServerErrorException or OperationCanceledException)
        {
            LastError = e.Message;
        }
    }
}
