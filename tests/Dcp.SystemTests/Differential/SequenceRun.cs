using Dcp.SystemTests.Cockroach.Fake;
using static Dcp.SystemTests.Differential.BlockingClient;

namespace Dcp.SystemTests.Differential;

/// <summary>Runs one sequence. Each client has two connections, one direct and one through dcp.</summary>
internal sealed class SequenceRun(SequenceEnvironment environment, Sequence sequence) : IDisposable
{
    /// <summary>The idle client whose process ID statements use.</summary>
    private const char TargetLetter = 'T';

    private const int SyncLength = 5;

    private readonly Dictionary<char, ConnectionPair> _clients = [];
    private readonly List<Step> _completedSteps = [];
    private readonly Stack<Step.AdminChange> _adminChanges = [];
    private bool _hasInserted = sequence.Crossing is not null;
    private bool _hasAbandoned;

    /// <summary>The time of a change of defaults, which a new client gets only after dcp's next check.</summary>
    private string? _defaultsChangedAt;

    /// <summary>Returns the first difference, or null.</summary>
    internal Difference? Run() =>
        sequence.Steps.Concat(GetFinalSteps()).Select(RunStep).FirstOrDefault(one => one is not null)
        ?? CompareTrails();

    public void Dispose()
    {
        DisconnectAll();
        if (_hasInserted)
            environment.AlignDatabases();

        foreach (var change in _adminChanges)
            environment.RunAdminSql(change.UndoSql, change.AffectsLogin);
    }

    /// <summary>
    /// Returns steps in which every client reads its state, and a new client reads that of each server.
    /// </summary>
    private IEnumerable<Step> GetFinalSteps()
    {
        Disconnect(TargetLetter);
        var stateQuery = Pipeline.Query(sequence.StateQuery);
        foreach (var (client, pair) in _clients.OrderBy(entry => entry.Key).ToArray())
        {
            if (pair.Direct.IsInTransaction)
                yield return new Step.SendPipelines(client, Pipeline.Query("commit"));

            // The second query runs on another server connection.
            yield return new Step.SendPipelines(client, stateQuery);
            yield return new Step.SendPipelines(client, stateQuery);
        }

        yield return new Step.Connect(Sequence.ClientLetters[0]);
        foreach (var _ in Sequence.ClientLetters)
            yield return new Step.SendPipelines(Sequence.ClientLetters[0], stateQuery);

        foreach (var _ in Sequence.ClientLetters)
            yield return new Step.SendPipelines(
                Sequence.ClientLetters[0],
                Pipeline.Query("select name from pg_prepared_statements")
            );
    }

    private Difference? RunStep(Step step)
    {
        if (EndOtherTransactions(step) is { } difference)
            return difference;

        _completedSteps.Add(step);

        switch (step)
        {
            case Step.Connect connect:
                return Connect(connect.Client, connect.Startup);
            case Step.SendPipelines send:
                if (!_clients.ContainsKey(send.Client) && Connect(send.Client, []) is { } rejection)
                    return rejection;

                return send.Pipelines.Select(one => Send(send.Client, one)).FirstOrDefault(one => one is not null);
            case Step.Disconnect disconnect:
                Disconnect(disconnect.Client);
                break;
            case Step.Reconnect:
                environment.Reconnect();
                break;
            case Step.AwaitIdleServers idle:
                environment.WaitForIdleServers(idle.PinnedCount);
                break;
            case Step.Migrate migrate:
                _defaultsChangedAt ??= Statement.ChangesDefaults(migrate.Sql) ? environment.ReadClock() : null;
                environment.Migrate(migrate.Sql);
                break;
            case Step.Sabotage sabotage:
                _clients[sabotage.Client].Pooled.Execute(sabotage.Sql);
                break;
            case Step.AdminChange change:
                DisconnectAll();
                _adminChanges.Push(change);
                environment.RunAdminSql(change.Sql, change.AffectsLogin);
                break;
        }

        return null;
    }

    /// <summary>A crossing's pool has too few servers to serve a client during another one's transaction.</summary>
    private Difference? EndOtherTransactions(Step step)
    {
        if (sequence.Crossing is null || step is not (Step.SendPipelines or Step.Connect))
            return null;

        var (owner, pair) = _clients.FirstOrDefault(entry => entry.Value.Direct.IsInTransaction);
        return pair is null || (step as Step.SendPipelines)?.Client == owner
            ? null
            : RunStep(new Step.SendPipelines(owner, Pipeline.Query("rollback")));
    }

    private Difference? Connect(char client, KeyValuePair<string, string>[] startup)
    {
        Disconnect(client);
        if (_defaultsChangedAt is { } changedAt)
            environment.WaitForNewDefaults(changedAt);

        _defaultsChangedAt = null;
        var direct = sequence.NeedsNewSessions
            ? environment.DirectPool.Open(startup)
            : environment.DirectPool.Rent(startup);
        var pair = _clients[client] = new ConnectionPair(direct, environment.ConnectPooled(startup), startup);
        var difference = Compare(pair, direct.LoginResponse, pair.Pooled.LoginResponse);
        if (!direct.IsOpen)
            Disconnect(client);

        return difference;
    }

    private Difference? Send(char client, Pipeline pipeline)
    {
        if (!_clients.TryGetValue(client, out var pair))
            return null;

        var signalsTarget = pipeline.Statements.Any(statement => statement.SignalsTarget);
        if (signalsTarget && !_clients.ContainsKey(TargetLetter) && Connect(TargetLetter, []) is { } rejection)
            return rejection;

        _hasInserted |= pipeline.Statements.Any(one => one.Sql.StartsWith("insert", StringComparison.Ordinal));
        var alteredAt = pipeline.Statements.Any(one => Statement.ChangesDefaults(one.Sql))
            ? environment.ReadClock()
            : null;
        environment.Feed?.SendDirectBurst();
        var (expected, actual) = pipeline.MeetsConflict
            ? ExchangeWithConflict(pair, pipeline)
            : Exchange(pair, pipeline);
        var lastNotification = environment.Feed?.EndBurst();
        pair.Tags.UnionWith(expected.Where(line => line[0] == 'C').Select(line => line[2..^1]));
        _defaultsChangedAt ??= expected.Exists(line => line[0] == 'E') ? null : alteredAt;
        if (pipeline.IsDated)
            environment.Migrate(CrossingSchema.TickSql);

        if (pipeline.IsAbandoned)
        {
            _hasAbandoned = true;
            Disconnect(client);
            return actual.Contains(NoResponse) ? CreateDifference(expected, actual) : null;
        }

        if (pipeline.Statements.Any(one => one.MayLackSequenceValue) && actual.Exists(line => IsError(line, "55000")))
            return null;

        // The manual says that a retry delivers the notifications that its rollback has released.
        if (environment.RetriesTransactions)
            actual.Remove(EarlyNotification);

        // When a retry is given up, the client gets the error without the messages that led up to it.
        if (expected.Exists(line => IsError(line, "40001")))
        {
            expected.RemoveAll(IsConfirmation);
            actual.RemoveAll(IsConfirmation);
        }

        return Compare(pair, expected, actual)
            ?? (signalsTarget ? CompareTarget() : null)
            ?? (lastNotification is { } number ? CompareNotifications(number) : null);

        static bool IsConfirmation(string line) => line[0] is '1' or '2' or 'n' or 'T';
    }

    private (List<string> Expected, List<string> Actual) Exchange(ConnectionPair pair, Pipeline pipeline)
    {
        var expected = SendDirect(pair, pipeline);

        return (expected, SendPooled(pair, pipeline, expected.Count(line => line[0] == 'Z')));
    }

    /// <summary>
    /// The conflict always happens behind dcp. It happens on the direct connection only if dcp has passed it on. So a
    /// retry must look like a transaction without a conflict, and no retry like a transaction with one.
    /// </summary>
    private (List<string> Expected, List<string> Actual) ExchangeWithConflict(ConnectionPair pair, Pipeline pipeline)
    {
        var actual = environment.WithOneConflict(
            SequenceEnvironment.PooledDatabase,
            () => SendPooled(pair, pipeline, pipeline.ResponseCount),
            out var hasConflicted
        );
        var isVisible = actual.Exists(line =>
            line.Contains(Schema.ConflictOnceMessage, StringComparison.Ordinal) || line == "E SFATAL|C40001"
        );
        environment.HiddenConflictCount += hasConflicted && !isVisible ? 1 : 0;
        Assert.True(
            hasConflicted || !pipeline.MustBeRetried,
            $"There was no conflict:\n{CreateDifference([], actual)}"
        );
        var expected =
            isVisible && !pipeline.MustBeRetried
                ? environment.WithOneConflict(
                    SequenceEnvironment.DirectDatabase,
                    () => SendDirect(pair, pipeline),
                    out _
                )
                : SendDirect(pair, pipeline);
        return (expected, actual);
    }

    private List<string> SendDirect(ConnectionPair pair, Pipeline pipeline)
    {
        using var obstruction = environment.Obstruct(SequenceEnvironment.DirectDatabase, pair.Direct, pipeline);
        var targetPid = _clients.GetValueOrDefault(TargetLetter)?.Direct.ProcessId ?? 0;
        var bytes = pipeline.ToBytes(targetPid, SequenceEnvironment.DirectDatabase);
        var response = SendRest(pair.Direct, pipeline, bytes, pipeline.ResponseCount);
        if (!pair.Direct.IsOpen)
            Assert.Fail($"The direct connection has ended:\n{CreateDifference(response, [])}");

        return response;
    }

    /// <param name="responseCount">The number of ReadyForQuery messages to wait for. Null if it is unknown.</param>
    private List<string> SendPooled(ConnectionPair pair, Pipeline pipeline, int? responseCount)
    {
        using var obstruction = environment.Obstruct(SequenceEnvironment.PooledDatabase, pair.Pooled, pipeline);
        var targetPid = _clients.GetValueOrDefault(TargetLetter)?.Pooled.ProcessId ?? 0;
        var bytes = pipeline.ToBytes(targetPid, SequenceEnvironment.PooledDatabase);
        var sentLength = 0;
        environment.Feed?.BeginPooledBurst();
        foreach (var splitOffset in pipeline.GetSplitOffsets(bytes))
        {
            pair.Pooled.Send(bytes.AsSpan(sentLength..splitOffset));
            environment.WaitForPoolerRead();
            sentLength = splitOffset;
        }

        return SendRest(pair.Pooled, pipeline, bytes.AsSpan(sentLength), responseCount);
    }

    private static List<string> SendRest(BlockingClient client, Pipeline pipeline, Span<byte> rest, int? responseCount)
    {
        List<string> result = [];
        if (pipeline.SyncsAfterResult)
        {
            client.Send(rest[..^SyncLength]);
            rest = rest[^SyncLength..];
            result = client.ReceiveResult();
        }

        client.Send(rest);
        return [.. result, .. responseCount is { } count ? client.Receive(count) : client.ReceiveAll()];
    }

    /// <summary>Checks that the target of a signal is connected on both sides or on neither.</summary>
    private Difference? CompareTarget()
    {
        // A backend handles a signal before its next query. dcp may disconnect its client a moment later.
        var target = _clients[TargetLetter];
        target.Direct.ReceiveAll();
        var actual = target.Direct.IsOpen ? target.Pooled.ReceiveAll() : target.Pooled.Receive(1);
        List<string> expected = target.Direct.IsOpen ? [] : ["E SFATAL|C57P01", "disconnected"];
        if (!target.Direct.IsOpen)
            Disconnect(TargetLetter);

        return actual.SequenceEqual(expected)
            ? null
            : CreateDifference(["target:", .. expected], ["target:", .. actual]);
    }

    /// <summary>Compares the notifications of each client that is in no transaction, up to this last one.</summary>
    private Difference? CompareNotifications(int lastNumber)
    {
        foreach (var (client, pair) in _clients.Where(entry => !entry.Value.Direct.IsInTransaction))
        {
            // Unlike a query, a Sync leaves the unnamed statement alone.
            pair.Direct.Send(new Pipeline(new Message.Sync()).ToBytes());
            pair.Direct.Receive(1);
            var (expected, actual) = (pair.Direct.Notifications, pair.Pooled.Notifications);
            var others = expected.Contains(lastNumber) ? pair.Pooled.ReceiveNotification(lastNumber) : [];
            if (others.Count > 0 || !NotificationFeed.AreEquivalent(expected, actual, pair.Tags))
                return CreateDifference([Format(client, expected)], [Format(client, actual), .. others]);

            expected.Clear();
            actual.Clear();
            pair.Tags.Clear();
        }

        return null;

        static string Format(char client, List<int> numbers) => $"notified {client} of {string.Join(' ', numbers)}";
    }

    /// <summary>Compares the committed rows, which show the schema, role and settings of each INSERT.</summary>
    private Difference? CompareTrails()
    {
        if (!_hasInserted)
            return null;

        var expected = environment.ReadTrail(SequenceEnvironment.DirectDatabase);
        var actual = environment.ReadTrail(SequenceEnvironment.PooledDatabase);

        // A statement that resets a startup parameter sees the default until it ends (a documented limit).
        if (sequence.Crossing is { Own.Startup: not [], Cause.Expression: Dimensions.InlineResetSql })
            (expected, actual) = (
                [.. expected.Select(WithoutSchema).Order()],
                [.. actual.Select(WithoutSchema).Order()]
            );

        // dcp may cancel the statement of a client that has disconnected.
        var isEquivalent = _hasAbandoned
            ? actual.Where(line => line[0] == 'D').All(expected.ToList().Remove)
            : expected.SequenceEqual(actual);
        return isEquivalent ? null : CreateDifference(expected, actual);

        // A row's author ends with the first schema of its search_path.
        static string WithoutSchema(string line) => line[0] == 'D' ? line[..line.LastIndexOf(' ')] : line;
    }

    private Difference? Compare(ConnectionPair pair, List<string> expected, List<string> actual)
    {
        if (!AreEquivalent(expected, actual))
            return CreateDifference(expected, actual);

        var (direct, pooled) = (GetReportedParameters(pair.Direct), GetReportedParameters(pair.Pooled));
        return !pair.Direct.IsOpen || direct.SequenceEqual(pooled)
            ? null
            : CreateDifference(FormatParameters(direct.Except(pooled)), FormatParameters(pooled.Except(direct)));

        static List<string> FormatParameters(IEnumerable<KeyValuePair<string, string>> parameters) =>
            [.. parameters.Select(one => $"reported {one.Key} = '{one.Value}'")];
    }

    /// <summary>CockroachDB 26.3 reports further parameters at login, but perhaps not their changes.</summary>
    private IEnumerable<KeyValuePair<string, string>> GetReportedParameters(BlockingClient client) =>
        client
            .Parameters.Where(one => !environment.IsCockroach || FakeParameters.IsReportedOnChange(one.Key))
            .Select(one => KeyValuePair.Create(one.Key, Respell(one.Value)));

    /// <summary>dcp may restore the list of a crossing's startup parameter with a space after each comma.</summary>
    private string Respell(string value) =>
        sequence.Crossing is { Own.Startup: not [] } && value == "a, public" ? "a,public" : value;

    private bool AreEquivalent(List<string> expected, List<string> actual) =>
        expected.Count == actual.Count && expected.Zip(actual).All(lines => IsEquivalent(lines.First, lines.Second));

    /// <summary>
    /// A custom setting that an earlier client used is empty instead of undefined. The manual lists that for dcp, and
    /// it also holds for a direct connection that an earlier sequence used.
    /// </summary>
    private bool IsEquivalent(string expected, string actual)
    {
        // In a failed transaction, the manual allows another error for a prepared statement.
        if (
            expected == actual
            || ((IsError(expected, "26000") || IsError(expected, "08P01")) && IsError(actual, "25P02"))
            || (IsError(expected, "25P02") && IsError(actual, "26000"))
        )
            return true;

        // An error may name the database, which differs between the two sides.
        if (
            expected[0] == 'E'
            && actual == expected.Replace("database direct", "database pooled", StringComparison.Ordinal)
        )
            return true;

        // The manual says that a read-only transaction gets the standby's own error for COPY FROM.
        if (
            environment.HasStandby
            && actual
                == expected.Replace(
                    "COPY FROM in a read-only transaction",
                    "COPY during recovery",
                    StringComparison.Ordinal
                )
        )
            return true;

        var (expectedFields, actualFields) = (expected.Split('|'), actual.Split('|'));
        return expectedFields.Length == actualFields.Length
            && expectedFields
                .Zip(actualFields)
                .All(values =>
                    Respell(values.First) == Respell(values.Second)
                    || values is ("NULL", "")
                    || (values is ("", "NULL") && (!sequence.NeedsNewSessions || sequence.CallsFunctions))
                );
    }

    private Difference CreateDifference(List<string> expected, List<string> actual) =>
        new([.. _completedSteps], sequence.StateQuery, expected, actual);

    private void DisconnectAll()
    {
        foreach (var client in Sequence.ClientLetters + TargetLetter)
            Disconnect(client);
    }

    private void Disconnect(char client)
    {
        if (!_clients.Remove(client, out var pair))
            return;

        pair.Pooled.Dispose();

        // The target may have been terminated.
        if (sequence.NeedsNewSessions || client == TargetLetter)
            pair.Direct.Dispose();
        else
            environment.DirectPool.Return(pair.Direct, pair.Startup);
    }

    private sealed record ConnectionPair(
        BlockingClient Direct,
        BlockingClient Pooled,
        KeyValuePair<string, string>[] Startup
    )
    {
        /// <summary>The command tags since the client's notifications were last compared.</summary>
        internal HashSet<string> Tags { get; } = [];
    }
}
