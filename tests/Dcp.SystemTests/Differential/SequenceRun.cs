using Dcp.SystemTests.Cockroach.StandIn;

namespace Dcp.SystemTests.Differential;

/// <summary>Runs one sequence. Each client has two connections, one direct and one through dcp.</summary>
internal sealed class SequenceRun(Stage stage, Sequence sequence) : IDisposable
{
    private readonly Dictionary<char, Pair> _clients = [];
    private readonly List<Step> _done = [];
    private readonly Stack<Step.Administer> _changes = [];

    /// <summary>Returns the first difference, or null.</summary>
    internal Difference? Run() => sequence.Steps.Concat(FinalSteps()).Select(Do).FirstOrDefault(one => one is not null);

    public void Dispose()
    {
        DisconnectAll();
        foreach (var change in _changes)
            stage.Administer(change.Undo, change.AffectsLogin);
    }

    /// <summary>Every client looks at its state, and then a new client looks at each server connection.</summary>
    private IEnumerable<Step> FinalSteps()
    {
        var look = Pipeline.Query(sequence.Look);
        foreach (var (client, pair) in _clients.OrderBy(entry => entry.Key).ToArray())
        {
            if (pair.Direct.IsInTransaction)
                yield return new Step.Send(client, Pipeline.Query("commit"));

            // The second one runs on another server connection.
            yield return new Step.Send(client, look);
            yield return new Step.Send(client, look);
        }

        yield return new Step.Connect(Sequence.Clients[0]);
        foreach (var _ in Sequence.Clients)
            yield return new Step.Send(Sequence.Clients[0], look);

        foreach (var _ in Sequence.Clients)
            yield return new Step.Send(Sequence.Clients[0], Pipeline.Query("select name from pg_prepared_statements"));
    }

    private Difference? Do(Step step)
    {
        _done.Add(step);
        switch (step)
        {
            case Step.Connect connect:
                return Connect(connect.Client, connect.Startup);
            case Step.Send send:
                if (!_clients.ContainsKey(send.Client) && Connect(send.Client, []) is { } refusal)
                    return refusal;

                return send.Pipelines.Select(one => Send(send.Client, one)).FirstOrDefault(one => one is not null);
            case Step.Disconnect disconnect:
                Disconnect(disconnect.Client);
                break;
            case Step.Reconnect:
                stage.Reconnect();
                break;
            case Step.Administer change:
                DisconnectAll();
                _changes.Push(change);
                stage.Administer(change.Sql, change.AffectsLogin);
                break;
        }

        return null;
    }

    private Difference? Connect(char client, KeyValuePair<string, string>[] startup)
    {
        Disconnect(client);
        var direct = sequence.NeedsNewSessions ? stage.Direct.Open(startup) : stage.Direct.Rent(startup);
        var pair = _clients[client] = new Pair(direct, stage.ConnectPooled(startup), startup);
        var difference = Compare(pair, direct.Greeting, pair.Pooled.Greeting);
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
        var expected = pipeline.Answers is { } answers ? pair.Direct.Receive(answers) : pair.Direct.ReceiveAll();
        if (!pair.Direct.IsOpen)
            Assert.Fail($"The direct connection has ended:\n{Found(expected, [])}");

        var sent = 0;
        foreach (var cut in pipeline.CutsIn(bytes.Length))
        {
            pair.Pooled.Send(bytes.AsSpan(sent..cut));
            stage.LetPoolerRead();
            sent = cut;
        }

        pair.Pooled.Send(bytes.AsSpan(sent));
        var seen = pair.Pooled.Receive(expected.Count(line => line[0] == 'Z'));
        var isAllowed = pipeline.AllowedError is { } state && seen.Exists(line => IsError(line, state));
        if (!isAllowed)
            return Compare(pair, expected, seen);

        // The error has aborted a transaction on one side only.
        if (pair.Direct.IsInTransaction)
            Disconnect(client);

        return null;
    }

    private Difference? Compare(Pair pair, List<string> expected, List<string> seen)
    {
        // When a retry is given up, the client gets the error without the messages that led up to it.
        if (expected.Exists(line => IsError(line, "40001")))
        {
            expected.RemoveAll(line => line[0] is '1' or '2' or 'T');
            seen.RemoveAll(line => line[0] is '1' or '2' or 'T');
        }

        if (expected.Count != seen.Count || !expected.Zip(seen).All(lines => Agree(lines.First, lines.Second)))
            return Found(expected, seen);

        var (direct, pooled) = (Reported(pair.Direct), Reported(pair.Pooled));
        return !pair.Direct.IsOpen || direct.SequenceEqual(pooled)
            ? null
            : Found(Reports(direct.Except(pooled)), Reports(pooled.Except(direct)));

        static List<string> Reports(IEnumerable<KeyValuePair<string, string>> parameters) =>
            [.. parameters.Select(one => $"reported {one.Key} = '{one.Value}'")];
    }

    /// <summary>CockroachDB 26.3 reports further parameters at login, but perhaps not their changes.</summary>
    private IEnumerable<KeyValuePair<string, string>> Reported(BlockingClient client) =>
        client.Parameters.Where(one => !stage.IsCockroach || StandInParameters.IsTold(one.Key));

    /// <summary>
    /// A custom setting that an earlier client used is empty instead of undefined. The manual lists that for dcp, and
    /// it also holds for a direct connection that an earlier sequence used.
    /// </summary>
    private bool Agree(string expected, string seen)
    {
        // In a failed transaction, the manual allows another error for a prepared statement.
        if (
            expected == seen
            || (IsError(expected, "26000") && IsError(seen, "25P02"))
            || (IsError(expected, "25P02") && IsError(seen, "26000"))
        )
            return true;

        var (there, here) = (expected.Split('|'), seen.Split('|'));
        return there.Length == here.Length
            && there
                .Zip(here)
                .All(values =>
                    values.First == values.Second
                    || values is ("NULL", "")
                    || (values is ("", "NULL") && (!sequence.NeedsNewSessions || sequence.CallsFunctions))
                );
    }

    private static bool IsError(string line, string state) =>
        line[0] == 'E' && line.Contains($"|C{state}|", StringComparison.Ordinal);

    private Difference Found(List<string> expected, List<string> seen) =>
        new([.. _done], sequence.Look, expected, seen);

    private void DisconnectAll()
    {
        foreach (var client in Sequence.Clients)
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
            stage.Direct.Return(pair.Direct, pair.Startup);
    }

    private sealed record Pair(BlockingClient Direct, BlockingClient Pooled, KeyValuePair<string, string>[] Startup);
}
