using System.Text.Json;
using Dcp.Client;
using Dcp.Terminal;
using Dcp.Workload.Connections;
using Dcp.Workload.Results;
using Dcp.Workload.Statistics;
using Dcp.Workload.Workloads;

namespace Dcp.Workload.Running.Workers;

/// <summary>
/// A worker process. It reads its settings from <paramref name="input"/>, opens its share of the connections, runs
/// their clients after the start command, and reports to <paramref name="output"/> every second. It exits when its
/// clients finish, on a stop command, or at EOF, so that no worker outlives the runner.
/// </summary>
/// <param name="clientTime">The clients' own timers. A client that never waits must not delay the run's end.</param>
internal sealed class WorkerProgram(TextReader input, TextWriter output, TimeProvider time, TimeProvider clientTime)
{
    private const string UnfinishedMessage = "still running when the grace period ended; not counted";

    private const string UnstartedMessage = "scheduled but not started before the run ended; not counted";

    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan MaxCycleGap = TimeSpan.FromMilliseconds(500);

    /// <exception cref="InvalidDataException">The input did not come from a runner.</exception>
    public async Task RunAsync()
    {
        var settings = await ReadSettingsAsync()
            ?? throw new InvalidDataException(
                "this command is internal to 'dcp workload run', which sends its settings on standard input"
            );
        try
        {
            await RunAsync(settings);
        }
        catch (Exception e) when (e is ExternalFailureException or BadInputException || DatabaseError.IsExpected(e))
        {
            await SendReportAsync(WorkerReport.Failed(e.Message));
        }
    }

    private async Task RunAsync(WorkerSettings settings)
    {
        var workload = WorkloadRegistry.Find(settings.Workload);
        var arguments = WorkloadArguments.ForRun(workload, settings.Arguments);
        var uri = PostgresUri.Parse(settings.Uri);
        await using ConnectionFactory connectionFactory = new(uri, settings.ApplicationName, settings.Prepare)
        {
            ReadsAhead = true,
        };
        var run = await PrepareRunAsync(connectionFactory, uri, workload, arguments, settings.Autocommit);
        using var commands = WorkerCommandReader.Listen(input);
        using WorkerContext context = new(
            settings,
            connectionFactory,
            run,
            new WorkerStatistics(workload.GetEnabledOperations(arguments), time),
            clientTime
        );
        List<WorkerClient> clients = [];
        for (var clientNumber = settings.Index; clientNumber < settings.Connections; clientNumber += settings.Workers)
            clients.Add(new WorkerClient(context, clientNumber));
        if (await ConnectClientsAsync(clients, context, commands))
            await RunAsync(clients, context, commands);
    }

    private static async Task<IWorkloadRun> PrepareRunAsync(
        ConnectionFactory connectionFactory,
        PostgresUri uri,
        IWorkload workload,
        WorkloadArguments arguments,
        bool autocommit
    )
    {
        await using var connection = await connectionFactory.OpenFirstAsync(uri, CancellationToken.None);
        var server = await ServerIdentity.QueryAsync(connection.Connection, CancellationToken.None);
        return await workload.PrepareRunAsync(
            connection.Connection,
            server.Dialect,
            arguments,
            autocommit,
            CancellationToken.None
        );
    }

    /// <summary>Opens every client's connection, reports that, and waits for the start command.</summary>
    /// <returns>False if the run ended before its start.</returns>
    private async Task<bool> ConnectClientsAsync(
        List<WorkerClient> clients,
        WorkerContext context,
        WorkerCommandReader commands
    )
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(commands.StopToken, context.FailureToken);
        try
        {
            // Wait for all workers. Otherwise these clients could take the last connection, which another worker needs
            // for its probe.
            await SendReportAsync(context.Statistics.Drain());
            await commands.OpenRequested;
            if (context.Settings.OpensFirst)
            {
                var openTask = Task.WhenAll(clients.Select(c => c.OpenAsync(stop.Token)));
                while (!await openTask.CompletesWithinAsync(ReportInterval, time))
                    await SendReportAsync(context.Statistics.Drain());
                await openTask;
            }

            await SendReportAsync(context.Statistics.Drain() with { Opened = true });
            context.Begin(await commands.StartTime);
            return true;
        }
        catch (OperationCanceledException)
        {
            await SendReportAsync(context.Statistics.Drain() with { Failure = context.Failure, Final = true });
            foreach (var client in clients)
                await client.DisposeAsync();
            return false;
        }
    }

    private async Task RunAsync(List<WorkerClient> clients, WorkerContext context, WorkerCommandReader commands)
    {
        var (settings, interruptToken) = (context.Settings, commands.StopToken);
        using CancellationTokenSource deadline = new(Timeout.InfiniteTimeSpan, time);
        using var abandon = CancellationTokenSource.CreateLinkedTokenSource(interruptToken, context.FailureToken);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(abandon.Token, deadline.Token);
        Task[] clientTasks =
        [
            .. clients.Select(client =>
                Task.Run(() => client.RunAsync(stop.Token, abandon.Token), CancellationToken.None)
            ),
        ];
        var disconnectTask = DisconnectAtEndAsync(clients, clientTasks, context, stop.Token);
        var endTask = EndAsync();
        using var stopRegistration = stop.Token.Register(() => context.RecordEnd(time.GetUtcNow()));
        using CancellationTokenSource monitorStop = new();
        var deadlineTask = SetDeadlineAsync(deadline, context, commands, monitorStop.Token);
        var monitorTask = TimerDelayMonitor.RunAsync(context, monitorStop.Token);
        await ReportUntilAsync(endTask, context);
        var unfinishedCount = await endTask;
        await monitorStop.CancelAsync();
        await Task.WhenAll(monitorTask, deadlineTask);
        if (unfinishedCount > 0)
            context.Statistics.Errors.Add(
                new ErrorCount(OperationNames.Cycle, DatabaseError.NoSqlState, unfinishedCount, UnfinishedMessage)
            );
        RecordUnstartedCycles(context);
        ClientLosses losses = new(
            clients.Count(c => c.WasLost),
            clients.Count(c => c.IsLost),
            unfinishedCount,
            clients.Count(c => c is { MissedItsTurn: true, WasLost: false })
        );
        var reports = context.Statistics.DrainAll();
        reports[^1] = reports[^1] with
        {
            Failure = context.Failure,
            Losses = losses,
            Final = true,
            End = unfinishedCount > 0 ? time.GetUtcNow() : GetEnd(context, stop.IsCancellationRequested),
        };
        foreach (var report in reports)
            await SendReportAsync(report);

        async Task<int> EndAsync()
        {
            await WaitOrCancelAsync(disconnectTask, stop.Token);
            if (!await CompletesInGraceAsync(disconnectTask, settings.Grace, settings, interruptToken))
                return await CountHungClientsAsync(clients, clientTasks, abandon, settings, interruptToken);
            await disconnectTask;
            return 0;
        }
    }

    /// <summary>
    /// Keeps all connections while the last cycles finish. A thousand sessions that exit would delay those cycles by a
    /// second. If none finishes, they may need these connections, as in session pooling.
    /// </summary>
    private async Task DisconnectAtEndAsync(
        List<WorkerClient> clients,
        Task[] clientTasks,
        WorkerContext context,
        CancellationToken stop
    )
    {
        var allClients = Task.WhenAll(clientTasks);
        await WaitOrCancelAsync(allClients, stop);
        var lastCycleEnd = context.LastCycleEnd;
        while (!await allClients.CompletesWithinAsync(MaxCycleGap, time) && context.LastCycleEnd != lastCycleEnd)
            lastCycleEnd = context.LastCycleEnd;

        await Task.WhenAll(clients.Zip(clientTasks, DisconnectAsync));

        static async Task DisconnectAsync(WorkerClient client, Task run)
        {
            await using (client)
                await run;
        }
    }

    private async Task SetDeadlineAsync(
        CancellationTokenSource deadline,
        WorkerContext context,
        WorkerCommandReader commands,
        CancellationToken ended
    )
    {
        if (context.Settings.AwaitsMeasureCommand)
        {
            await WaitOrCancelAsync(commands.Period, ended);
            if (commands.Period.IsCompleted)
                context.Measure(await commands.Period);
        }

        if (context.MeasuredUntil != DateTimeOffset.MaxValue)
            deadline.CancelAfter(Max(context.MeasuredUntil - time.GetUtcNow(), TimeSpan.Zero));
    }

    /// <summary>The work ends with its last request, unless the clients were still waiting for more to do.</summary>
    private DateTimeOffset GetEnd(WorkerContext context, bool wasStopped)
    {
        var stoppedAt = context.EndedAt ?? time.GetUtcNow();
        return context.LastCycleEnd is { } last && (!wasStopped || last > stoppedAt) ? last : stoppedAt;
    }

    /// <summary>
    /// Counts scheduled cycles that never found a free client as errors, because they would have had the highest
    /// latencies.
    /// </summary>
    private static void RecordUnstartedCycles(WorkerContext context)
    {
        if (context.EndedAt is DateTimeOffset end && context.CountUnstartedCycles(end) is long count and > 0)
            context.Statistics.Errors.Add(
                new ErrorCount(OperationNames.Cycle, DatabaseError.NoSqlState, count, UnstartedMessage)
            );
    }

    /// <summary>
    /// After the grace period, ends the cycles of sleeping clients without timing them. A client that has slept in that
    /// period has only just sent its statement, so its own grace period counts from the end of the sleep.
    /// </summary>
    private async Task<int> CountHungClientsAsync(
        List<WorkerClient> clients,
        Task[] clientTasks,
        CancellationTokenSource abandon,
        WorkerSettings settings,
        CancellationToken interruptToken
    )
    {
        Task<bool>[] endings =
        [
            .. from client in clients.Zip(clientTasks)
            where !client.Second.IsCompleted && !client.First.IsJoining
            let grace = settings.Grace - (client.First.TimeAwake ?? settings.Grace)
            select grace <= TimeSpan.Zero || interruptToken.IsCancellationRequested
                ? Task.FromResult(false)
                : CompletesInGraceAsync(client.Second, grace, settings, interruptToken),
        ];
        await abandon.CancelAsync();
        return (await Task.WhenAll(endings)).Count(hasEnded => !hasEnded);
    }

    private async Task<bool> CompletesInGraceAsync(
        Task task,
        TimeSpan period,
        WorkerSettings settings,
        CancellationToken interruptToken
    )
    {
        using CancellationTokenSource grace = new(period, time);
        using var onInterrupt = interruptToken.Register(() => grace.CancelAfter(settings.InterruptGrace));
        await WaitOrCancelAsync(task, grace.Token);
        return task.IsCompleted;
    }

    private static async Task WaitOrCancelAsync(Task task, CancellationToken cancellation)
    {
        TaskCompletionSource cancelled = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using var registration = cancellation.Register(() => cancelled.TrySetResult());
        await Task.WhenAny(task, cancelled.Task);
    }

    /// <summary>Reports each second of the run when it has ended, and the connections during the warm-up.</summary>
    private async Task ReportUntilAsync(Task endTask, WorkerContext context)
    {
        while (!await endTask.CompletesWithinAsync(GetTimeToNextSecond(), time))
        {
            foreach (var report in context.Statistics.DrainEndedSeconds())
                await SendReportAsync(report);
        }

        // Timers have millisecond resolution and may fire slightly early.
        TimeSpan GetTimeToNextSecond()
        {
            var elapsed = (time.GetUtcNow() - context.MeasuredFrom).TotalSeconds;
            return TimeSpan.FromSeconds(Math.Floor(elapsed) + 1 - elapsed) + TimeSpan.FromMilliseconds(1);
        }
    }

    private async Task<WorkerSettings?> ReadSettingsAsync()
    {
        var line = await input.ReadLineAsync();
        try
        {
            return line is null ? null : JsonSerializer.Deserialize(line, WorkerJson.Default.WorkerSettings);
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"invalid worker settings: {e.Message}", e);
        }
    }

    private async Task SendReportAsync(WorkerReport report)
    {
        await output.WriteLineAsync(JsonSerializer.Serialize(report, WorkerJson.Default.WorkerReport));
        await output.FlushAsync();
    }

    private static TimeSpan Max(TimeSpan a, TimeSpan b) => a > b ? a : b;
}
