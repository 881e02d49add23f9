using System.Net;
using Dcp.Net;

namespace Dcp.Bench.Overload;

/// <summary>
/// Simulates an application with random, open-loop job arrivals. A job retries when an attempt times out. It reuses an
/// idle connection or opens a new one. Runs on one reactor.
/// </summary>
/// <param name="startupParameters">The startup parameters.</param>
internal sealed class OverloadJobs(
    Reactor reactor,
    EndPoint poolerAddress,
    IReadOnlyList<KeyValuePair<string, string>> startupParameters,
    OverloadCase overloadCase,
    OverloadOptions options
)
{
    /// <summary>The load before and after the overload, as a multiple of capacity.</summary>
    private const double NormalLoad = 0.5;

    /// <summary>Seconds between attempts.</summary>
    private const double RetryDelaySeconds = 0.05;

    /// <summary>Seconds allowed for a cancel request and the response, before the client disconnects.</summary>
    private const double CancelTimeoutSeconds = 2;

    private readonly Stack<OverloadClient> _idleClients = new();
    private readonly int[] _goodput = new int[options.Length];
    private readonly List<double> _scheduleLags = [];
    private long _startedAt;

    /// <summary>Goodput for each second: responses that arrived before the client timed out.</summary>
    internal IReadOnlyList<int> Goodput => _goodput;

    /// <summary>The time of the last failed attempt, in seconds from the start.</summary>
    internal double LastFailureSecond { get; private set; }

    internal double ScheduleLagP99Ms => _scheduleLags.Order().ElementAtOrDefault(_scheduleLags.Count * 99 / 100) * 1000;

    private double ElapsedSeconds => reactor.Clock.GetElapsedTime(_startedAt).TotalSeconds;

    /// <summary>Runs normal load, overload, then normal load again. Unfinished jobs are dropped.</summary>
    /// <param name="load">The overload, as a multiple of capacity.</param>
    internal async Task RunAsync(int load, CancellationToken cancellation)
    {
        // The first login waits for the pooler's first server connection, which is not measured.
        var timeout = reactor.ToClockTicks(TimeSpan.FromMinutes(1));
        _idleClients.Push(
            await OverloadClient.LogInAsync(reactor, poolerAddress, startupParameters, reactor.Now + timeout)
                ?? throw new BenchException("the first client could not log in to the pooler")
        );
        List<Task> jobs = [];
        Random random = new(1);
        _startedAt = reactor.Clock.GetTimestamp();
        for (var dueSecond = 0.0; dueSecond < options.Length && !cancellation.IsCancellationRequested; )
        {
            if (dueSecond > ElapsedSeconds)
                await DelayAsync(dueSecond - ElapsedSeconds);
            _scheduleLags.Add(Math.Max(0, ElapsedSeconds - dueSecond));
            jobs.Add(
                RunAsync(
                    overloadCase.TimeoutsSeconds[random.Next(overloadCase.TimeoutsSeconds.Length)],
                    random.NextDouble() < overloadCase.CancelFraction
                )
            );
            var rate =
                OverloadCase.CapacityPerSecond
                * (dueSecond >= OverloadOptions.LeadInSeconds && dueSecond < options.End ? load : NormalLoad);
            dueSecond -= Math.Log(1 - random.NextDouble()) / rate;
        }

        await Task.WhenAll(jobs);
        while (_idleClients.TryPop(out var client))
            client.Close();
        cancellation.ThrowIfCancellationRequested();
    }

    private async Task RunAsync(double timeout, bool sendsCancel)
    {
        for (
            var attemptsLeft = options.Attempts;
            attemptsLeft > 0 && ElapsedSeconds < options.Length && !await TryAttemptAsync(timeout, sendsCancel);
            attemptsLeft--
        )
            await DelayAsync(RetryDelaySeconds);
    }

    private async Task<bool> TryAttemptAsync(double timeout, bool sendsCancel)
    {
        var expiresAt = GetDeadline(timeout);
        while (_idleClients.TryPeek(out var lastClient) && !lastClient.IsAlive)
            _idleClients.Pop().Close();
        var client = _idleClients.TryPop(out var idleClient)
            ? idleClient
            : await OverloadClient.LogInAsync(reactor, poolerAddress, startupParameters, expiresAt);
        bool? succeeded = client is not null;
        for (var i = 0; i < overloadCase.Statements.Length && succeeded == true; i++)
            succeeded = await client!.QueryAsync(overloadCase.Statements[i], expiresAt);

        var second = ElapsedSeconds;
        if (second < options.Length && succeeded == true)
            _goodput[(int)second]++;
        else if (second < options.Length)
            LastFailureSecond = second;
        if (client is not null)
            await RecycleAsync(client, hasResponse: succeeded is not null, sendsCancel);
        return succeeded == true;
    }

    /// <summary>Keeps a connection for the next job if it can be made idle, and closes it otherwise.</summary>
    private async Task RecycleAsync(OverloadClient client, bool hasResponse, bool sendsCancel)
    {
        var expiresAt = GetDeadline(CancelTimeoutSeconds);
        var isIdle =
            (hasResponse || (sendsCancel && await client.CancelAsync(poolerAddress, expiresAt))) && client.IsAlive;
        if (isIdle && (!client.IsInTransaction || await client.QueryAsync("rollback", expiresAt) == true))
            _idleClients.Push(client);
        else
            client.Close();
    }

    /// <summary>The timestamp the given number of seconds from now, capped at the end of the run.</summary>
    private long GetDeadline(double seconds) =>
        _startedAt
        + reactor.ToClockTicks(
            TimeSpan.FromSeconds(Math.Min(ElapsedSeconds + seconds, options.Length + RetryDelaySeconds))
        );

    private Task DelayAsync(double seconds)
    {
        TaskCompletionSource completion = new();
        reactor.Schedule(TimeSpan.FromSeconds(seconds), completion.SetResult);
        return completion.Task;
    }
}
