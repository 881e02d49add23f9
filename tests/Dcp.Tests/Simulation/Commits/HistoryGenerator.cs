namespace Dcp.Tests.Simulation.Commits;

/// <summary>
/// Chooses programs and faults. Histories are short so that a violation is easy to read. They take a few milliseconds,
/// so that clients, cancels and faults often meet.
/// </summary>
internal sealed class HistoryGenerator(System.Random random, Ledger ledger, Setup setup)
{
    private static readonly string[] s_savepointNames = ["a", "b"];

    internal ClientProgram[] CreatePrograms() => Repeat(1, 3, CreateProgram);

    /// <summary>Faults often start together, so that the second one hits the retry after the first.</summary>
    internal Fault[] CreateFaults()
    {
        var sharedStart = ChooseStart();
        return Repeat(OneIn(8) ? 0 : 1, OneIn(2) ? 3 : 1, () => CreateFault(OneIn(2) ? sharedStart : ChooseStart()));
    }

    private TimeSpan ChooseStart() => Milliseconds(0, OneIn(2) ? 5 : 20);

    private ClientProgram CreateProgram()
    {
        var protocol = Pick(Enum.GetValues<Protocol>());
        return new(Pick(Enum.GetValues<Reaction>()), Repeat(1, 3, () => CreateJob(protocol)));
    }

    private Packet[] CreateJob(Protocol protocol) =>
        random.Next(19) switch
        {
            < 3 => [CreatePacket(new Request(protocol, CreateDataStatement()))],
            3 => [CreatePacket(new Request(protocol, Create(StatementKind.Call)))],
            4 => [CreatePacket(new Request(protocol, CreateSet()))],
            5 => Group(protocol, Repeat(2, 3, () => OneIn(6) ? CreateSet() : CreateDataStatement()), joinOneIn: 1),
            6 or 7 =>
            [
                CreatePacket(new Request(protocol, Create(Pick([StatementKind.Read, StatementKind.HiddenWrite])))),
            ],
            8 => Group(protocol, CreateReadOnlyTransaction(), joinOneIn: 4),
            9 => SendEach(Create(StatementKind.Copy)),
            10 => SendEach(new(StatementKind.Begin), Create(StatementKind.Copy), new(StatementKind.Commit)),
            11 =>
            [
                .. Group(protocol, [new(StatementKind.Begin), CreateDataStatement(), Statement.Prepare], joinOneIn: 2),
                .. SendEach(Create(StatementKind.CommitPrepared)),
            ],
            _ => Group(protocol, CreateTransaction(protocol), joinOneIn: Pick([1, 2, 4, 100])),
        };

    private Packet[] SendEach(params Statement[] statements) =>
        [.. statements.Select(statement => CreatePacket(new Request(Protocol.Simple, statement)))];

    private Statement[] CreateTransaction(Protocol protocol)
    {
        // A procedure cannot commit inside a query of several statements, but it can at the start of a batch.
        List<Statement> statements = protocol != Protocol.Simple && OneIn(15) ? [Create(StatementKind.Call)] : [];
        statements.Add(new(StatementKind.Begin));
        AddSteps(statements, depth: 0);
        statements.Add(new(OneIn(6) ? StatementKind.Rollback : StatementKind.Commit));
        return [.. statements];
    }

    /// <summary>Creates a transaction that dcp may send to a standby.</summary>
    private Statement[] CreateReadOnlyTransaction() =>
        [
            new(StatementKind.Begin, Name: "read only"),
            .. Repeat(1, 2, () => Create(Pick([StatementKind.Read, StatementKind.ChangingRead]))),
            new(StatementKind.Commit),
        ];

    private void AddSteps(List<Statement> statements, int depth)
    {
        for (var count = random.Next(1, 4 - depth); count > 0; count--)
        {
            if (depth == 2 || !OneIn(4))
            {
                statements.Add(
                    OneIn(8) ? new(StatementKind.Deallocate, Name: "all")
                    : OneIn(20) ? CreateSet()
                    : CreateDataStatement()
                );
                continue;
            }

            var name = Pick(s_savepointNames);
            statements.Add(new(StatementKind.Savepoint, Name: name));
            AddSteps(statements, depth + 1);
            if (OneIn(4))
                statements.Add(new(StatementKind.RollbackTo, Name: name));
            if (!OneIn(3))
                statements.Add(new(StatementKind.Release, Name: name));
        }
    }

    /// <summary>Puts each statement in the previous request, in a pipelined one, or in a new packet.</summary>
    private Packet[] Group(Protocol protocol, Statement[] statements, int joinOneIn)
    {
        List<List<List<Statement>>> packets = [];
        var pipelines = OneIn(2);
        foreach (var statement in statements)
        {
            var followsBegin = packets is [.., [.., [.., { Kind: StatementKind.Begin }]]];
            if (packets.Count == 0 || !(OneIn(joinOneIn) || (followsBegin && OneIn(2))))
                packets.Add([]);
            if (packets[^1].Count == 0 || (pipelines && !OneIn(4)))
                packets[^1].Add([]);
            packets[^1][^1].Add(statement);
        }

        return [.. packets.Select(requests => CreatePacket([.. requests.Select(one => CreateRequest(protocol, one))]))];
    }

    /// <summary>Many drivers send transaction control and DEALLOCATE as queries, whatever their protocol.</summary>
    private Request CreateRequest(Protocol protocol, List<Statement> statements) =>
        new(statements is [{ UsesData: false }] && OneIn(2) ? Protocol.Simple : protocol, [.. statements]);

    private Packet CreatePacket(params Request[] requests) =>
        new(requests)
        {
            Pause = OneIn(40) ? Application.LongPause : Milliseconds(0, 3),
            CancelDelay = OneIn(8) ? Milliseconds(0, OneIn(3) ? 10 : 3) : null,
        };

    private Statement CreateSet() => new(StatementKind.Set, Name: $"{random.Next(3)}");

    private Statement CreateDataStatement() =>
        Create(
            random.Next(10) switch
            {
                < 6 => StatementKind.Insert,
                6 => StatementKind.ChangingRead,
                7 => StatementKind.HiddenWrite,
                _ => StatementKind.Read,
            }
        );

    private Statement Create(StatementKind kind)
    {
        var duration = OneIn(40) ? Setup.QueryTimeout * 1.5 : Milliseconds(0, OneIn(10) ? 30 : 3);
        var token = ledger.Add(duration, OneIn(6) ? Pick(Enum.GetValues<Failure>()) : Failure.None);
        if (kind == StatementKind.Call)
            ledger.Add(TimeSpan.Zero, Failure.None);
        return new(kind, token);
    }

    private Fault CreateFault(TimeSpan start)
    {
        var kind = Pick(setup.FaultKinds);
        Direction? direction = kind switch
        {
            _ when kind == FaultKind.Drain || OneIn(4) => null,

            // The request must be on its way for the timeout to matter.
            FaultKind.IdleTimeout => Direction.Requests,
            _ => Pick(Enum.GetValues<Direction>()),
        };
        var offset = OneIn(2) ? 0 : random.Next(OneIn(2) ? 40 : 200);
        var delay = kind == FaultKind.Silence ? TimeSpan.FromSeconds(1) : Milliseconds(0, OneIn(2) ? 0 : 5);
        return new(kind, start, direction, offset, delay);
    }

    private bool OneIn(int count) => random.Next(count) == 0;

    private T Pick<T>(T[] choices) => choices[random.Next(choices.Length)];

    private T[] Repeat<T>(int min, int max, Func<T> create) =>
        [.. Enumerable.Range(0, random.Next(min, max + 1)).Select(_ => create())];

    private TimeSpan Milliseconds(int min, int max) => TimeSpan.FromMilliseconds(random.Next(min, max + 1));
}
