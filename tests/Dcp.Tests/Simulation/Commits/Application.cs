using Dcp.Net;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Commits;

/// <summary>Runs one client's program, and records what the client was told. Runs on the test reactor.</summary>
internal sealed class Application(CommitWorld world, SimClient client, string name, ClientProgram program)
{
    /// <summary>A client that is idle for this long must have been told about the loss of its transaction.</summary>
    internal static readonly TimeSpan LongPause = TimeSpan.FromSeconds(1);

    private readonly Driver _driver = new();
    private TransactionStatus _status = TransactionStatus.Idle;
    private string? _lastSavepoint;

    /// <summary>The server connection that has run the last statement of the open block, if it is known.</summary>
    private ServerLink? _blockServer;

    internal ClientView View { get; } = new(name);

    private bool HasEnded => client.IsClosed || View.HasHung;

    internal async Task RunAsync()
    {
        foreach (var job in program.Jobs)
        {
            if (!await TryRunAsync(job))
                break;
        }

        Record(client.IsClosed ? $"is disconnected: {Describe(client.FatalError) ?? "no error"}" : "disconnects");
        View.FatalError = client.FatalError;
        client.Terminate();
    }

    private static string? Describe(ErrorFields? error) => error is null ? null : $"{error} {error.Detail}".TrimEnd();

    /// <summary>Returns false if the program ends.</summary>
    private async Task<bool> TryRunAsync(Packet[] job)
    {
        foreach (var packet in job)
        {
            await PauseAsync(packet.Pause);

            // Drivers free their statements in a destructor, which cannot report an error.
            var ignoresError = packet.Requests is [{ Statements: [{ Kind: StatementKind.Deallocate }] }];
            var hasSucceeded = await TrySendAsync(packet) || ignoresError;
            if (HasEnded || (!hasSucceeded && program.Reaction == Reaction.Stop))
                return false;
            if (hasSucceeded || program.Reaction == Reaction.Ignore)
                continue;
            if (program.Reaction == Reaction.RollBack || _lastSavepoint is null)
                return await TryEndBlockAsync(StatementKind.Rollback);
            await TrySendAsync(new Statement(StatementKind.RollbackTo, Name: _lastSavepoint));
        }

        // An error skips the rest of its request, which may have had the COMMIT.
        return _status == TransactionStatus.Idle || await TryEndBlockAsync(StatementKind.Commit);
    }

    private async Task<bool> TryEndBlockAsync(StatementKind kind)
    {
        await TrySendAsync(new Statement(kind));
        return !HasEnded;
    }

    private async Task PauseAsync(TimeSpan pause)
    {
        if (pause > TimeSpan.Zero)
            await client.DelayAsync(pause);
        var reactor = client.Connection.Reactor;
        if (!client.IsClosed && _blockServer?.EndedAt is { } endedAt)
            View.HasOutlivedServer |= pause == LongPause && reactor.Elapsed(endedAt, reactor.Now) > LongPause / 2;
    }

    private Task<bool> TrySendAsync(Statement statement) =>
        TrySendAsync(new Packet(new Request(Protocol.Simple, statement)));

    /// <summary>Sends the packet, and waits for its responses. Returns true if none has an error.</summary>
    private async Task<bool> TrySendAsync(Packet packet)
    {
        if (HasEnded)
            return false;
        Request[] requests = [];
        client.Send(output => requests = [.. packet.Requests.Select(request => _driver.Write(output, request))]);
        Record($"sends {string.Join<Request>(' ', requests)}");
        var cancelTimer = ScheduleCancel(packet.CancelDelay);
        var (hasError, isAnswered) = (false, true);
        foreach (var request in requests)
        {
            var response = isAnswered ? await client.ReadResponseAsync() ?? client.PartialResponse : new();
            OnResponse(request, response);
            isAnswered = response.IsComplete;
            hasError |= !isAnswered || response.Error is not null;
        }

        cancelTimer?.Cancel();
        _driver.OnPacketAnswered(hasError);
        View.HasHung = !isAnswered && !client.IsClosed;
        return !hasError;
    }

    private void OnResponse(Request request, SimResponse response)
    {
        View.Exchanges.Add(new(request, response));
        string?[] parts =
        [
            .. response.Tags,
            Describe(response.Error),
            response.IsComplete ? $"{response.Status}" : null,
        ];
        if (string.Join(", ", parts.OfType<string>()) is { Length: > 0 } text)
            Record($"gets {text}");
        foreach (var statement in request.Statements.Take(response.Tags.Count))
        {
            if (statement.Kind == StatementKind.Savepoint)
                _lastSavepoint = statement.Name;
            if (statement.UsesData)
                _blockServer = world.Ledger[statement.Token].Attempts.LastOrDefault();
            if (statement.Kind == StatementKind.Begin)
                _blockServer = null;
        }

        _status = response.IsComplete ? response.Status : _status;
        if (_status == TransactionStatus.Idle)
            (_lastSavepoint, _blockServer) = (null, null);
    }

    private ReactorTimer? ScheduleCancel(TimeSpan? delay) =>
        delay is null ? null : client.Connection.Reactor.Schedule(delay.Value, () =>
            {
                Record("cancels");
                world.Cancel(client);
            });

    private void Record(string text) => world.Timeline.Add(name, text);
}
