using Dcp.SystemTests.Cockroach.Fake;

namespace Dcp.SystemTests.Differential;

/// <summary>Runs one sequence. Each client has two connections, one direct and one through dcp.</summary>
internal sealed class SequenceRun(SequenceEnvironment environment, Sequence sequence) : IDisposable
{
    private readonly Dictionary<char, ConnectionPair> _clients = [];
    private readonly List<Step> _completedSteps = [];
    private readonly Stack<Step.AdminChange> _adminChanges = [];

    /// <summary>Returns the first difference, or null.</summary>
    internal Difference? Run() =>
        sequence.Steps.Concat(GetFinalSteps()).Select(RunStep).FirstOrDefault(one => one is not null);

    public void Dispose()
    {
        DisconnectAll();
        foreach (var change in _adminChanges)
            environment.RunAdminSql(change.UndoSql, change.AffectsLogin);
    }

    /// <summary>
    /// Returns steps in which every client reads its state, and a new client reads that of each server.
    /// </summary>
    private IEnumerable<Step> GetFinalSteps()
    {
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
            case Step.AdminChange change:
                DisconnectAll();
                _adminChanges.Push(change);
                environment.RunAdminSql(change.Sql, change.AffectsLogin);
                break;
        }

        return null;
    }

    private Difference? Connect(char client, KeyValuePair<string, string>[] startup)
    {
        Disconnect(client);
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

        var bytes = pipeline.ToBytes();
        pair.Direct.Send(bytes);
        var expected = pipeline.ResponseCount is { } responseCount
            ? pair.Direct.Receive(responseCount)
            : pair.Direct.ReceiveAll();
        if (!pair.Direct.IsOpen)
            Assert.Fail($"The direct connection has ended:\n{CreateDifference(expected, [])}");

        var sentLength = 0;
        foreach (var splitOffset in pipeline.GetSplitOffsets(bytes.Length))
        {
            pair.Pooled.Send(bytes.AsSpan(sentLength..splitOffset));
            environment.WaitForPoolerRead();
            sentLength = splitOffset;
        }

        pair.Pooled.Send(bytes.AsSpan(sentLength));
        var actual = pair.Pooled.Receive(expected.Count(line => line[0] == 'Z'));
        var isAllowed = pipeline.AllowedSqlState is { } sqlState && actual.Exists(line => IsError(line, sqlState));
        if (!isAllowed)
            return Compare(pair, expected, actual);

        // The error has aborted a transaction on one side only.
        if (pair.Direct.IsInTransaction)
            Disconnect(client);

        return null;
    }

    private Difference? Compare(ConnectionPair pair, List<string> expected, List<string> actual)
    {
        // When a retry is given up, the client gets the error without the messages that led up to it.
        if (expected.Exists(line => IsError(line, "40001")))
        {
            expected.RemoveAll(line => line[0] is '1' or '2' or 'T');
            actual.RemoveAll(line => line[0] is '1' or '2' or 'T');
        }

        if (
            expected.Count != actual.Count
            || !expected.Zip(actual).All(lines => IsEquivalent(lines.First, lines.Second))
        )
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
        client.Parameters.Where(one => !environment.IsCockroach || FakeParameters.IsReportedOnChange(one.Key));

    /// <summary>
    /// A custom setting that an earlier client used is empty instead of undefined. The manual lists that for dcp, and
    /// it also holds for a direct connection that an earlier sequence used.
    /// </summary>
    private bool IsEquivalent(string expected, string actual)
    {
        // In a failed transaction, the manual allows another error for a prepared statement.
        if (
            expected == actual
            || (IsError(expected, "26000") && IsError(actual, "25P02"))
            || (IsError(expected, "25P02") && IsError(actual, "26000"))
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
                    values.First == values.Second
                    || values is ("NULL", "")
                    || (values is ("", "NULL") && (!sequence.NeedsNewSessions || sequence.CallsFunctions))
                );
    }

    private static bool IsError(string line, string sqlState) =>
        line[0] == 'E' && line.Contains($"|C{sqlState}|", StringComparison.Ordinal);

    private Difference CreateDifference(List<string> expected, List<string> actual) =>
        new([.. _completedSteps], sequence.StateQuery, expected, actual);

    private void DisconnectAll()
    {
        foreach (var client in Sequence.ClientLetters)
            Disconnect(client);
    }

    private void Disconnect(char client)
    {
        if (!_clients.Remove(client, out var pair))
            return;

        pair.Pooled.Dispose();
        if (sequence.NeedsNewSessions)
            pair.Direct.Dispose();
        else
            environment.DirectPool.Return(pair.Direct, pair.Startup);
    }

    private sealed record ConnectionPair(
        BlockingClient Direct,
        BlockingClient Pooled,
        KeyValuePair<string, string>[] Startup
    );
}
