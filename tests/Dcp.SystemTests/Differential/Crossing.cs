using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using static Dcp.SystemTests.Differential.CrossingSchema;

namespace Dcp.SystemTests.Differential;

/// <summary>
/// A sequence around one request, in which dcp's own statements cross those of a client. Faults there need up to five
/// conditions at once, so each crossing takes one choice from all <see cref="Dimensions"/>.
/// </summary>
/// <remarks>
/// Five oracles compare it with direct connections: the replies, the age of the snapshot, the client's session, the
/// sessions of two bystanders, and the stored rows.
/// </remarks>
internal sealed record Crossing
{
    internal const char Client = 'A';

    /// <summary>Uses every server just before the client does.</summary>
    internal const char Neighbor = 'B';

    /// <summary>Has no session state of its own.</summary>
    internal const char Newcomer = 'C';

    internal const string SessionSql =
        "select current_user, nullif(current_setting('app.tenant', true), ''), current_setting('search_path'), "
        + "current_setting('enable_seqscan'), current_setting('work_mem'), current_setting('timezone'), "
        + "current_setting('lock_timeout'), current_setting('transaction_isolation'), "
        + "current_setting('transaction_read_only')";

    private Crossing() { }

    /// <summary>The choices, as <see cref="Parse"/> reads them.</summary>
    internal string Description { get; private init; } = "";

    internal int PoolSize { get; init; }

    /// <summary>The state that the neighbor leaves on the servers.</summary>
    internal ClientState Left { get; init; } = null!;

    internal ClientState Own { get; init; } = null!;

    internal Cause Cause { get; init; } = null!;

    /// <summary>The client has run its statement on every server, so dcp and the database have cached it.</summary>
    internal bool IsRehearsed { get; init; }

    internal StatementForm Form { get; init; }

    /// <summary>Decides when the snapshot is taken.</summary>
    internal Frame Frame { get; init; } = null!;

    internal Ending Ending { get; init; } = null!;

    internal RequestShape Shape { get; init; } = null!;

    /// <summary>The first client to get a server after the request.</summary>
    internal char NextClient { get; init; }

    /// <summary>The newcomer logs in after the cause's change, and after dcp has noticed any new defaults.</summary>
    internal bool IsNewcomerLate { get; init; }

    /// <summary>A seed's choice in one dimension does not depend on the other dimensions.</summary>
    /// <param name="limits">Limits the choices, as in <c>frame=lock,chain wire=batch</c>.</param>
    internal static Crossing Choose(int seed, string limits) => Combine(limits, dimension =>
        {
            var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{seed} {dimension.Name}"));
            return BinaryPrimitives.ReadUInt16BigEndian(hash) % dimension.Choices.Length;
        });

    /// <summary>Reads choices such as <c>frame=lock wire=batch</c>. The other dimensions are neutral.</summary>
    internal static Crossing Parse(string choices) => Combine(choices, _ => 0);

    internal Sequence ToSequence() =>
        new([.. GetPreparation(), .. GetRequests(), .. GetChecks()], SessionSql, NeedsNewSessions: true)
        {
            Crossing = this,
        };

    private static Crossing Combine(string limits, Func<Dimension, int> choose)
    {
        var allowed = limits
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(limit => limit.Split('=', ','))
            .ToDictionary(words => words[0], words => words[1..]);
        Crossing crossing = new();
        foreach (var whole in Dimensions.All)
        {
            var dimension = allowed.Remove(whole.Name, out var names) ? whole.Only(names) : whole;
            var (name, apply) = dimension.Choices[choose(dimension)];
            crossing = apply(crossing) with { Description = $"{crossing.Description} {whole.Name}={name}".Trim() };
        }

        Assert.True(allowed.Count == 0, $"These are no dimensions: {string.Join(", ", allowed.Keys)}");
        return crossing;
    }

    private static Step.SendPipelines Send(char client, Message message) => new(client, new Pipeline(message));

    private static Step.SendPipelines Query(char client, Statement sql) => Send(client, new Message.Query(sql));

    private IEnumerable<Step> GetPreparation()
    {
        Step.Connect[] logins = [new(Client, Own.Startup), new(Neighbor, Left.Startup), new(Newcomer)];
        foreach (var login in IsNewcomerLate ? logins[..^1] : logins)
        {
            yield return login;

            // Until its first request, timing decides which defaults a client gets (a documented limit).
            if (Statement.ChangesDefaults(Cause.DirectChange ?? Cause.OwnChange ?? ""))
                yield return Query(login.Client, "select 1");
        }

        string[] rehearsal = [.. Enumerable.Repeat(Format(Ending.Success), PoolSize), .. Own.Statements];
        foreach (var sql in Own.Statements.Concat(IsRehearsed ? rehearsal : []))
            yield return Send(Client, new Message.Run("", sql));

        if (Cause.DirectChange is { } change)
            yield return new Step.Migrate(change);
        if (Cause.OwnChange is { } ownChange)
            yield return Query(Client, ownChange);
        if (IsNewcomerLate)
            yield return logins[^1];

        foreach (var (position, statement) in Shape.IsPrepared ? GetStatements().Index() : [])
            yield return Send(Client, new Message.Parse(RequestShape.GetName(position), statement));

        if (Ending == Ending.Timeout)
            yield return Query(Client, "set lock_timeout = 20");

        foreach (var sql in Left.Statements.Append("select 1").SelectMany(sql => Enumerable.Repeat(sql, PoolSize)))
            yield return Query(Neighbor, sql);

        if (Cause.Migration is { } migration)
            yield return new Step.Migrate(migration);
    }

    private IEnumerable<Step> GetRequests()
    {
        foreach (var pipelines in Shape.Split(GetStatements()))
        {
            yield return new Step.SendPipelines(Client, [.. pipelines.Select(one => one with { IsDated = true })]);
            if (Array.Exists(pipelines, pipeline => pipeline.IsAbandoned))
                yield break;
        }
    }

    /// <summary>The clients take turns, so that each query follows another client's on its server.</summary>
    private IEnumerable<Step> GetChecks()
    {
        Message draw = new Message.Query($"select {DrawSql}");
        Message[] checks =
        [
            new Message.Run("", SessionSql),
            new Message.Query(SessionSql),
            draw,
            new Message.Query("execute kept"),
            new Message.Query(new Statement("select lastval()") { MayLackSequenceValue = true }),
            .. Cause.Witness is { } witness ? [new Message.Query(witness)] : (Message[])[],
            new Message.Query($"select {WorkCall}"),
        ];
        return from check in checks
            from client in ((char[])[NextClient, Client, Neighbor, Newcomer]).Distinct()
            where client != Client || Ending.Obstacle != Obstacle.Disconnect
            select Send(client, check);
    }

    private Statement[] GetStatements() =>
        [
            // A LOCK that has to wait would race with the lock_timeout.
            .. Frame.Before.Select(one => Ending == Ending.Timeout ? new Statement(one.Sql) : one),
            new(Format(Ending)) { Obstacle = Ending.Obstacle },
            .. Frame.After.Select(one => one.Sql == "commit" && Ending == Ending.Rollback ? "rollback" : one),
        ];

    private string Format(Ending ending)
    {
        var value = $"({Cause.Expression})::text";
        if (Form == StatementForm.Call)
        {
            var argument = ending.FailsEarly ? $"({ending.Expression})::text" : $"'{ending.Name}'";
            return $"call crossing.phases({value}, {argument}, null)";
        }

        return Form == StatementForm.Write || ending == Ending.AtCommit
            ? $"insert into crossing.sink values ({value}, {ending.Expression}) returning value, {SnapshotSql}"
            : $"select {value}, {ending.Expression}, {SnapshotSql}";
    }
}
