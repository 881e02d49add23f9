using System.Net;
using Dcp.Simulation;

namespace Dcp.Tests.Simulation.Sharing;

/// <summary>
/// The workers of a service that never gives up. A job opens a transaction on each of its connections before it ends
/// any, as a parallel dump does, or a request that writes its audit log on a second connection.
/// </summary>
internal sealed class Workers(World world, int seed = 1)
{
    private readonly System.Random _random = new(seed);
    private readonly List<Task> _tasks = [];
    private bool _isStopped;

    internal string User { get; init; } = "alice";

    internal string Database { get; init; } = "app";

    /// <summary>The number of connections that a job needs at once.</summary>
    internal int ConnectionCount { get; init; } = 1;

    /// <summary>The number of those that are for replication. They are opened last.</summary>
    internal int StreamCount { get; init; }

    /// <summary>The mean duration of the statement on the first connection.</summary>
    internal int WorkMilliseconds { get; init; } = 100;

    /// <summary>The time for which a job idles in its transactions, as if it called another service.</summary>
    internal double IdleSeconds { get; init; }

    /// <summary>The time between two jobs of a worker.</summary>
    internal double PauseSeconds { get; init; }

    /// <summary>Each job has new connections.</summary>
    internal bool Reconnects { get; init; }

    /// <summary>The pooler for the next jobs.</summary>
    internal IPEndPoint EndPoint { get; set; } = world.PoolerEndPoint;

    internal int FinishedCount { get; private set; }

    internal Workers Start(int workerCount, int jobsPerWorker = int.MaxValue)
    {
        for (var i = 0; i < workerCount; i++)
            MemoryTransport.RunInContext(world.Network.TestReactor, () => _tasks.Add(RunAsync(jobsPerWorker)));
        return this;
    }

    /// <summary>Lets the present jobs finish, and throws their errors.</summary>
    internal static void Stop(World world, params Workers[] services)
    {
        foreach (var service in services)
            service._isStopped = true;
        List<Task> tasks = [.. services.SelectMany(service => service._tasks)];
        for (var second = 0; second < 90 && tasks.Exists(task => !task.IsCompleted); second++)
            world.AdvanceSeconds(1);
        Assert.All(tasks, task => Assert.True(task.IsCompletedSuccessfully, task.Exception?.ToString() ?? "stuck"));
    }

    private static async Task ExecuteAsync(SimClient client, string sql)
    {
        client.SendQuery(sql);
        Assert.True(await client.ReadResponseAsync() is { Error: null }, $"{sql}: {client.FatalError}");
    }

    private async Task RunAsync(int jobCount)
    {
        List<SimClient> clients = [];
        for (var job = 0; job < jobCount && !_isStopped; job++)
        {
            var endPoint = EndPoint;
            await RunJobAsync(clients, endPoint);
            FinishedCount++;
            if (Reconnects)
                Disconnect();
            if (PauseSeconds > 0)
                await world.DelayAsync(PauseSeconds);
            if (!EndPoint.Equals(endPoint))
                Disconnect();
        }

        Disconnect();

        void Disconnect()
        {
            clients.ForEach(client => client.Terminate());
            clients.Clear();
        }
    }

    private async Task RunJobAsync(List<SimClient> clients, IPEndPoint endPoint)
    {
        var transactionCount = ConnectionCount - StreamCount;
        for (var i = 0; i < ConnectionCount; i++)
        {
            if (i == clients.Count)
                clients.Add(await LogInAsync(endPoint, isStream: i >= transactionCount));
            var milliseconds = i > 0 ? 1 : 1 + (int)(WorkMilliseconds * (0.7 + (0.6 * _random.NextDouble())));
            if (i < transactionCount)
                await ExecuteAsync(clients[i], $"begin; sleep {milliseconds}");
        }

        if (IdleSeconds > 0)
            await world.DelayAsync(IdleSeconds);
        for (var i = transactionCount - 1; i >= 0; i--)
            await ExecuteAsync(clients[i], "commit");
    }

    private async Task<SimClient> LogInAsync(IPEndPoint endPoint, bool isStream)
    {
        var client = (await world.ConnectAsync(endPoint))!;
        client.ResponseTimeout = TimeSpan.FromMinutes(10);
        client.LogIn(User, Database, World.Password, isStream ? [("replication", "database")] : []);
        Assert.True(await client.WaitForLoginAsync(), $"{client.FatalError}");
        return client;
    }
}
