using System.Net;
using Dcp.Net;

namespace Dcp.Bench.Overload;

/// <summary>
/// Simulates an application with random, open-loop job arrivals. A job retries when an attempt times out. It reuses an
/// idle connection or opens a new one. Runs on one reactor.
/// </summary>
/// <param name="login">The startup parameters.</param>
internal sealed class OverloadJobs(
    Reactor reactor,
    EndPoint pooler,
    IReadOnlyList<KeyValuePair<string, string>> login,
    OverloadCase kind,
    OverloadOptions options
)
{
    /// <summary>The load before and after the overload, as a multiple of capacity.</summary>
    private const double NormalLoad = 0.5;

    /// <summary>Seconds between attempts.</summary>
    private const double RetryDelay = 0.05;

    /// <summary>Seconds allowed for a cancel request and the response, before the client disconnects.</summary>
    private const double CancelTimeout = 2;

    private readonly Stack<OverloadClient> _idle = new();
    private readonly int[] _goodput = new int[options.Length];
    private readonly List<double> _lags = [];
    private long _start;

    /// <summary>Goodput for each second: responses that arrived before the client timed out.</summary>
    internal IReadOnlyList<int> Goodput => _goodput;

    /// <summary>The time of the last failed attempt, in seconds from the start.</summary>
    internal double LastFailure { get; private set; }

    internal double LagMs => _lags.Order().ElementAtOrDefault(_lags.Count * 99 / 100) * 1000;

    private double Now => reactor.Clock.GetElapsedTime(_start).TotalSeconds;

    /// <summary>Runs normal load, overload, then normal load again. Unfinished jobs are dropped.</summary>
    /// <param name="load">The overload, as a multiple of capacity.</param>
    internal async Task RunAsync(int load, CancellationToken cancellation)
    {
        // The first login waits for the pooler's first server connection, which is not measured.
        var timeout = reactor.ToTicks(TimeSpan.FromMinutes(1));
        _idle.Push(
            await OverloadClient.LogInAsync(reactor, pooler, login, reactor.Now + timeout)
                ?? throw new BenchException("the first client could not log in to the pooler")
        );
        List<Task> jobs = [];
        Random random = new(1);
        _start = reactor.Clock.GetTimestamp();
        for (var due = 0.0; due < options.Length && !cancellation.IsCancellationRequested; )
        {
            if (due > Now)
                await DelayAsync(due - Now);
            _lags.Add(Math.Max(0, Now - due));
            jobs.Add(
                RunAsync(kind.Timeouts[random.Next(kind.Timeouts.Length)], random.NextDouble() < kind.CancelFraction)
            );
            var rate = OverloadCase.Capacity * (due >= OverloadOptions.Before && due < options.End ? load : NormalLoad);
            due -= Math.Log(1 - random.NextDouble()) / rate;
        }

        await Task.WhenAll(jobs);
        while (_idle.TryPop(out var client))
            client.Close();
        cancellation.ThrowIfCancellationRequested();
    }

    private async Task RunAsync(double timeout, bool cancels)
    {
        for (
            var left = options.Attempts;
            left > 0 && Now < options.Length && !await TryRunAsync(timeout, cancels);
            left--
        )
            await DelayAsync(RetryDelay);
    }

    private async Task<bool> TryRunAsync(double timeout, bool cancels)
    {
        var expiresAt = GetDeadline(timeout);
        while (_idle.TryPeek(out var last) && !last.IsAlive)
            _idle.Pop().Close();
        var client = _idle.TryPop(out var idle)
            ? idle
            : await OverloadClient.LogInAsync(reactor, pooler, login, expiresAt);
        bool? result = client is not null;
        for (var i = 0; i < kind.Statements.Length && result == true; i++)
            result = await client!.QueryAsync(kind.Statements[i], expiresAt);

        var second = Now;
        if (second < options.Length && result == true)
            _goodput[(int)second]++;
        else if (second < options.Length)
            LastFailure = second;
        if (client is not null)
            await RecycleAsync(client, hasResponse: result is not null, cancels);
        return result == true;
    }

    /// <summary>Keeps a connection for the next job if it can be made idle, and closes it otherwise.</summary>
    private async Task RecycleAsync(OverloadClient client, bool hasResponse, bool cancels)
    {
        var expiresAt = GetDeadline(CancelTimeout);
        var isIdle = (hasResponse || (cancels && await client.CancelAsync(pooler, expiresAt))) && client.IsAlive;
        if (isIdle && (!client.IsInTransaction || await client.QueryAsync("rollback", expiresAt) == true))
            _idle.Push(client);
        else
            client.Close();
    }

    /// <summary>The timestamp the given number of seconds from now, capped at the end of the run.</summary>
    private long GetDeadline(double seconds) =>
        _start + reactor.ToTicks(TimeSpan.FromSeconds(Math.Min(Now + seconds, options.Length + RetryDelay)));

    private Task DelayAsync(double seconds)
    {
        TaskCompletionSource completion = new();
        reactor.Schedule(TimeSpan.FromSeconds(seconds), completion.SetResult);
        return completion.Task;
    }
}
