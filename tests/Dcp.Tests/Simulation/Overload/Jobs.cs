using Dcp.Simulation;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Overload;

/// <summary>
/// The jobs of one application. Each runs one transaction on a connection of the application's own pool, and gives up
/// when its timeout ends. An attempt succeeds if its responses arrive before the timeout.
/// </summary>
internal sealed class Jobs(World world, int seed)
{
    private readonly System.Random _random = new(seed);
    private readonly Stack<SimClient> _idleClients = new();
    private readonly List<Task> _tasks = [];
    private readonly List<(double FinishedAt, double Latency)> _successes = [];
    private readonly List<double> _failureTimes = [];

    internal string ApplicationName { get; init; } = "shop";

    internal string User { get; init; } = "alice";

    internal string Database { get; init; } = "app";

    internal string[] Statements { get; init; } = ["sleep 50"];

    /// <summary>Seconds after which an attempt is given up. Each job picks one at random.</summary>
    internal double[] Timeouts { get; init; } = [1];

    /// <summary>The share of jobs that give up by a cancel request. The others close their connection.</summary>
    internal double CancelShare { get; init; } = 0.5;

    /// <summary>Each job has a connection of its own, as it needs in session pooling.</summary>
    internal bool Reconnects { get; init; }

    internal int MaxAttempts { get; init; } = 1;

    /// <summary>The longest duration of a successful attempt, in seconds.</summary>
    internal double MaxLatency => _successes.Select(success => success.Latency).DefaultIfEmpty().Max();

    /// <summary>The time of the last response that arrived in time.</summary>
    internal double LastSuccessAt => _successes is [.., var last] ? last.FinishedAt : double.NegativeInfinity;

    internal int StartedCount { get; private set; }

    /// <summary>Seconds on the world's clock.</summary>
    internal double Now => world.Network.TestReactor.Clock.GetElapsedTime(0).TotalSeconds;

    /// <summary>The number of responses that arrived in time, from the given time on.</summary>
    internal int SuccessesSince(double time = 0) => _successes.Count(success => success.FinishedAt >= time);

    /// <summary>The latency in seconds that this share of the responses since the given time did not exceed.</summary>
    internal double GetLatency(double quantile, double since = 0)
    {
        double[] latencies = [.. _successes.Where(one => one.FinishedAt >= since).Select(one => one.Latency).Order()];
        return latencies[(int)(quantile * (latencies.Length - 1))];
    }

    /// <summary>The number of attempts that were given up or refused from this time on.</summary>
    internal int FailuresSince(double time = 0) => _failureTimes.Count(finishedAt => finishedAt >= time);

    /// <summary>Lets jobs arrive at random from now on, whether earlier ones have ended or not.</summary>
    internal Jobs StartArrivals(double perSecond, double seconds) =>
        Start(() => RunArrivalsAsync(perSecond, Now + seconds));

    /// <summary>Starts workers that each begin a job as soon as their last one has ended.</summary>
    internal Jobs StartWorkers(int workers, double seconds)
    {
        var endTime = Now + seconds;
        for (var i = 0; i < workers; i++)
            Start(() => RunWorkerAsync(endTime));
        return this;
    }

    /// <summary>Checks that all jobs have ended, and throws their errors.</summary>
    internal void AssertEnded() =>
        Assert.All(_tasks, task => Assert.True(task.IsCompletedSuccessfully, task.Exception?.ToString()));

    private Jobs Start(Func<Task> work)
    {
        MemoryTransport.RunInContext(world.Network.TestReactor, () => _tasks.Add(work()));
        return this;
    }

    private async Task RunArrivalsAsync(double perSecond, double endTime)
    {
        while (Now < endTime)
        {
            _tasks.Add(RunJobAsync());
            await world.DelayAsync(Math.Min(endTime - Now + 0.001, -Math.Log(1 - _random.NextDouble()) / perSecond));
        }
    }

    private async Task RunWorkerAsync(double endTime)
    {
        while (Now < endTime)
            await RunJobAsync();
    }

    private async Task RunJobAsync()
    {
        StartedCount++;
        var (timeout, sendsCancel) = (Timeouts[_random.Next(Timeouts.Length)], _random.NextDouble() < CancelShare);
        for (var attempt = 0; attempt < MaxAttempts && !await AttemptAsync(timeout, sendsCancel); attempt++)
            await world.DelayAsync(0.05);
    }

    private async Task<bool> AttemptAsync(double timeout, bool sendsCancel)
    {
        var startedAt = Now;
        var client = _idleClients.TryPop(out var idle) ? idle : await LogInAsync(timeout);
        var isSuccess = client.IsLoggedIn;
        SimResponse? response = null;
        for (var i = 0; i < Statements.Length && isSuccess; i++)
        {
            client.SendQuery(Statements[i]);
            client.ResponseTimeout = TimeSpan.FromSeconds(Math.Max(0, startedAt + timeout - Now));
            response = await client.ReadResponseAsync();
            isSuccess = response is { Error: null };
        }

        if (isSuccess)
            _successes.Add((Now, Now - startedAt));
        else
            _failureTimes.Add(Now);
        if (response is null && sendsCancel && client.IsLoggedIn && !client.IsClosed)
            response = await CancelAsync(client);
        if (response is { Status: not TransactionStatus.Idle })
        {
            client.SendQuery("rollback");
            response = await client.ReadResponseAsync();
        }

        if (response is null || Reconnects)
            client.Close();
        else
            _idleClients.Push(client);
        return isSuccess;
    }

    private async Task<SimClient> LogInAsync(double timeout)
    {
        var client = (await world.ConnectAsync())!;
        client.LogIn(User, Database, World.Password, ("application_name", ApplicationName));
        client.ResponseTimeout = TimeSpan.FromSeconds(timeout);
        await client.WaitForLoginAsync();
        return client;
    }

    private async Task<SimResponse?> CancelAsync(SimClient client)
    {
        var canceller = (await world.ConnectAsync())!;
        canceller.Send(output => FrontendMessages.WriteCancelRequest(output, client.ProcessId, client.CancelKey.Span));
        await canceller.ReadResponseAsync();
        canceller.Close();
        client.ResponseTimeout = TimeSpan.FromSeconds(2);
        return await client.ReadResponseAsync();
    }
}
