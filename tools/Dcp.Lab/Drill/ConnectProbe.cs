using System.Net;
using System.Net.Sockets;
using Dcp.Client;

namespace Dcp.Lab.Drill;

/// <summary>
/// A client that connects every 20 ms, regardless of the result of its last attempt, and runs one query. Any thread.
/// </summary>
internal sealed class ConnectProbe(TimeProvider clock)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(20);
    private static readonly IPEndPoint s_address = new(LabPlan.Vip, LabPlan.PoolerPort);

    private readonly Lock _gate = new();
    private TimeSpan _timeout = DrillPlan.DefaultConnectTimeout;
    private long _lastSuccess;
    private long _maxGap;

    /// <summary>Counted since <see cref="Begin"/>.</summary>
    internal int Successes { get; private set; }

    internal int Failures { get; private set; }

    internal string? LastError { get; private set; }

    internal long LastSuccess
    {
        get
        {
            lock (_gate)
                return _lastSuccess;
        }
    }

    /// <summary>The longest gap between two successes, or since the last one.</summary>
    internal TimeSpan MaxGap
    {
        get
        {
            lock (_gate)
            {
                var currentGap = _lastSuccess == 0 ? 0 : clock.GetTimestamp() - _lastSuccess;
                return clock.GetElapsedTime(0, Math.Max(_maxGap, currentGap));
            }
        }
    }

    /// <param name="timeout">The timeout for each attempt.</param>
    internal void Begin(TimeSpan timeout)
    {
        lock (_gate)
        {
            _timeout = timeout;
            _maxGap = 0;
            Successes = Failures = 0;
            LastError = null;
        }
    }

    internal async Task RunAsync(CancellationToken cancellation)
    {
        using PeriodicTimer timer = new(s_interval, clock);
        while (await timer.WaitForNextTickAsync(cancellation))
            _ = TryConnectAsync();
    }

    private async Task TryConnectAsync()
    {
        TimeSpan timeout;
        lock (_gate)
            timeout = _timeout;
        using CancellationTokenSource limit = new(timeout, clock);
        string? error = null;
        try
        {
            using var client = await SimpleQueryClient.ConnectAsync(
                new(s_address, LabPlan.User, LabPlan.DatabaseName, null, "dcp"),
                limit.Token
            );
            await client.QueryAsync("select 1", limit.Token);
        }
        catch (Exception e)
            when (e is SocketException or IOException or ServerErrorException or OperationCanceledException)
        {
            error = e.Message;
        }

        lock (_gate)
        {
            if (error is not null)
            {
                Failures++;
                LastError = error;
                return;
            }

            var now = clock.GetTimestamp();
            if (_lastSuccess != 0)
                _maxGap = Math.Max(_maxGap, now - _lastSuccess);
            _lastSuccess = Math.Max(_lastSuccess, now);
            Successes++;
        }
    }
}
