using System.Text.RegularExpressions;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Differential;

/// <summary>Random sequences: the clients, the operator, and the messages in which statements are sent.</summary>
internal sealed partial class SequenceGrammar
{
    /// <summary>The name of a prepared RESET, which must end its batch whenever it runs.</summary>
    private const string ResetStatementName = "r";

    /// <summary>
    /// The name of any other statement that is no query. An SQL EXECUTE of such a statement can end the session.
    /// </summary>
    private const string UtilityStatementName = "u";

    /// <summary>Lists the statements of dcp and of other clients, which no client may see.</summary>
    private const string ForeignStatementsSql = "select name from pg_prepared_statements where length(name) > 2";

    internal static readonly string[] StatementNames = ["s1", "s2", ResetStatementName, UtilityStatementName];

    private static readonly Step.AdminChange[] s_revocations =
    [
        new($"revoke clerk from {Users.Trust}", $"grant clerk to {Users.Trust}"),
        new(
            $"alter role loader rename to former; create role loader; grant loader to {Users.Trust}",
            "drop role loader; alter role former rename to loader"
        ),
        new(
            $"revoke set on parameter {Setting.Revocable.Name} from {Users.Trust}",
            $"grant set on parameter {Setting.Revocable.Name} to {Users.Trust}"
        ),
    ];

    private static readonly Step.AdminChange s_writeFreeze = new(
        $"alter database {{0}} set {Setting.ReadOnly.Name} = on",
        $"alter database {{0}} reset {Setting.ReadOnly.Name}",
        AffectsLogin: true
    );

    private readonly Random _random;
    private readonly Profile _profile;
    private readonly SequenceFocus _focus;
    private readonly StatementGrammar _statementGrammar;
    private readonly Dictionary<(char Client, string Name), Statement> _parsedStatements = [];

    /// <summary>The clients that have prepared a statement on the table that a temporary one would hide.</summary>
    private readonly HashSet<char> _clientsWithItemStatement = [];

    /// <summary>The clients that may have written or called a function since their last INSERT of an order.</summary>
    private readonly HashSet<char> _clientsThatMayHaveWritten = [];

    private SequenceGrammar(int seed, Profile profile)
    {
        _random = new Random(seed);
        _profile = profile;
        _focus = SequenceFocus.Choose(_random, profile);
        _statementGrammar = new StatementGrammar(_random, _focus, profile);
    }

    internal static Sequence Generate(int seed, Profile profile) => new SequenceGrammar(seed, profile).Generate();

    private Sequence Generate()
    {
        var clients = Sequence.ClientLetters[.._random.Next(2, Sequence.ClientLetters.Length + 1)];
        List<Step> steps = [.. GenerateSteps(clients)];
        if (_focus.HasAny(Features.Administration))
        {
            // A default role is checked when a server connection logs in, and not for each client.
            var hasDefaultRole = _profile.SetupSql.Contains(Schema.DefaultRoleSql, StringComparison.Ordinal);
            var revocations = hasDefaultRole ? s_revocations[1..] : s_revocations;
            steps.Add(_focus.Settings.Contains(Setting.Role) ? Pick(revocations) : s_writeFreeze);
            steps.AddRange(GenerateSteps(clients));
        }

        return new Sequence([.. steps], _focus.StateQuery, _focus.NeedsNewSessions || _profile.HasLoginTrigger)
        {
            CallsFunctions = _focus.HasAny(Features.Functions),
        };
    }

    private IEnumerable<Step> GenerateSteps(string clients)
    {
        foreach (var letter in clients)
            yield return NextConnect(letter);

        var client = clients[0];
        for (var stepsLeft = _random.Next(8, 24); stepsLeft > 0; stepsLeft--)
        {
            client = _random.Next(3) == 0 ? clients[_random.Next(clients.Length)] : client;
            yield return _random.Next(40) switch
            {
                0 => NextConnect(client),
                < 5 when _focus.HasAny(Features.Reconnects) => new Step.Reconnect(),
                < 14 when _focus.HasAny(Features.Sequences) => NextLastValueStep(client),
                38 => new Step.SendPipelines(client, Pipeline.Query(ForeignStatementsSql)),
                39 when _statementGrammar.NextRead() is var read => new Step.SendPipelines(
                    client,
                    new Pipeline(new Message.Parse("", read), new Message.Describe("")),
                    new Pipeline(new Message.Execute("", read))
                ),
                _ => new Step.SendPipelines(client, NextPipeline(client)),
            };
        }
    }

    /// <summary>One startup parameter, or a fixed set, so that few direct connections serve all sequences.</summary>
    private Step.Connect NextConnect(char client)
    {
        var setting = Pick(_focus.Settings);

        // A client is disconnected if its session user may not take the role that a RESET restores.
        var isIdentitySetting = setting == Setting.SessionUser || setting == Setting.Role;
        if (!_focus.HasAny(Features.Startup) || (isIdentitySetting && _focus.Settings.Contains(Setting.SessionUser)))
            return new(client);

        return _random.Next(6) switch
        {
            0 or 1 => new(client, KeyValuePair.Create("options", setting.AsOption)),
            2 => new(client, setting.AsParameter),
            3 => new(
                client,
                Setting.ApplicationName.AsParameter,
                Setting.TimeZone.AsParameter,
                new("options", $"{Setting.Tenant.AsOption} {Setting.SearchPath.AsOption}")
            ),
            _ => new(client),
        };
    }

    /// <summary>
    /// Reads lastval or currval. The manual guarantees the value only directly after the INSERT: later it allows an
    /// error, and after another write a wrong value.
    /// </summary>
    private Step.SendPipelines NextLastValueStep(char client)
    {
        Statement read = Pick("select lastval()", "SELECT LASTVAL()", "select currval('public.orders_id_seq')");
        return !_clientsThatMayHaveWritten.Remove(client) && _random.Next(3) == 0
            ? new(client, new Pipeline(AsSingleMessage(read)) { AllowedSqlState = "55000" })
            : new(
                client,
                new Pipeline(AsSingleMessage("insert into public.orders default values")),
                new Pipeline(AsSingleMessage(read))
            );
    }

    private Pipeline NextPipeline(char client)
    {
        var count = _focus.HasAny(Features.Pipelines) && _random.Next(2) == 0 ? _random.Next(2, 5) : 1;
        List<Message> messages = [];
        for (var i = 0; i < count; i++)
        {
            var message = TrackOrReplace(client, NextMessage(client));
            if (i > 0 && _random.Next(3) == 0)
                messages.Add(_random.Next(4) > 0 ? new Message.Sync() : new Message.Flush());

            messages.Add(
                count > 1 && message is Message.Query query && _profile.CockroachVersion is null
                    ? NextBatchVariant(query)
                    : message
            );
        }

        var splitCount = _focus.HasAny(Features.SplitMessages) ? _random.Next(3) : 0;
        return new([.. messages])
        {
            // Many positions near the start, where the headers and names are.
            SplitPoints = [.. Enumerable.Range(0, splitCount).Select(_ => _random.Next(Pick(12, 100_000)))],
        };
    }

    /// <summary>
    /// Replaces the creation of a temporary table that may or may not hide the table of a prepared statement. Even
    /// between two direct connections, that depends on whether the session has had one before.
    /// </summary>
    private Message TrackOrReplace(char client, Message message)
    {
        string[] sqlTexts = [.. message.Statements.Select(one => one.Sql)];
        if (sqlTexts.Any(sql => MayWriteRegex().IsMatch(sql)))
            _clientsThatMayHaveWritten.Add(client);

        var preparesItem = message switch
        {
            Message.Parse parse => parse.Statement.Sql.EndsWith(" item", StringComparison.Ordinal),
            Message.Run { Name.Length: > 0 } run => run.Statement.Sql.EndsWith(" item", StringComparison.Ordinal),
            _ => sqlTexts.Any(sql => PreparesItemRegex().IsMatch(sql)),
        };
        if (preparesItem)
            _clientsWithItemStatement.Add(client);

        var createsTempTable = sqlTexts.Any(sql => sql.StartsWith("create temp", StringComparison.Ordinal));
        return createsTempTable && _clientsWithItemStatement.Contains(client)
            ? AsSingleMessage(_statementGrammar.NextRead())
            : message;
    }

    [GeneratedRegex(@"^(call|do|copy|insert|execute|select public)\b")]
    private static partial Regex MayWriteRegex();

    [GeneratedRegex("^prepare .* item$")]
    private static partial Regex PreparesItemRegex();

    /// <summary>If PostgreSQL 18 runs a Query inside a batch, the next one fails with an internal error.</summary>
    private Message NextBatchVariant(Message.Query query) =>
        _random.Next(8) switch
        {
            0 => new Message.SkippedQuery(query.AllStatements[0].Sql),
            1 or 2 when _profile.PostgresVersion < 18 && !query.AllStatements.Any(one => one.MayReset) => query with
            {
                JoinsBatch = true,
            },
            _ => query,
        };

    private Message NextMessage(char client)
    {
        if (_focus.HasAny(Features.NamedStatements) && _random.Next(5) < 2)
            return NextNamedMessage(client);

        if (!_focus.HasAny(Features.Pipelines) || _random.Next(4) > 0)
            return AsSingleMessage(_statementGrammar.Next());

        var statements = Enumerable.Range(0, _random.Next(2, 5)).Select(_ => _statementGrammar.Next());
        Statement[] queryStatements =
        [
            .. statements.Select(one => one.ParameterValues.Length == 0 ? one : _statementGrammar.NextRead()),
        ];

        // The rest of the Query would see the database's value in place of a startup parameter.
        var isPrivileged = _focus.Settings.Contains(Setting.Revocable) || _focus.Settings.Contains(Setting.Privileged);
        var resetIndex = Array.FindIndex(queryStatements, one =>
            one.ResetsInFunction || (one.MayReset && isPrivileged)
        );
        return new Message.Query(resetIndex < 0 ? queryStatements : queryStatements[..(resetIndex + 1)]);
    }

    private Message AsSingleMessage(Statement statement) =>
        statement.ParameterValues.Length > 0 || _random.Next(3) == 0
            ? new Message.Run("", statement)
            : new Message.Query(statement);

    private Message NextNamedMessage(char client)
    {
        var name = _statementGrammar.NextStatementName();
        if (
            Pick(name, ResetStatementName, UtilityStatementName) is var otherName
            && _parsedStatements.ContainsKey((client, otherName))
        )
            name = otherName;

        if (
            _parsedStatements.TryGetValue((client, name), out var parsedStatement)
            && _random.Next(8) is > 0 and var roll
        )
        {
            // Only queries are described: the others may be parsed again, or not at all in a failed transaction.
            if (roll > 2 || (roll == 1 && name is ResetStatementName or UtilityStatementName))
                return new Message.Execute(name, parsedStatement);

            return roll == 2 && _parsedStatements.Remove((client, name))
                ? new Message.Close(name)
                : new Message.Describe(name);
        }

        var statement = _random.Next(2) == 0 ? _statementGrammar.NextRead() : _statementGrammar.Next();
        var deallocatesShared = _focus.HasAny(Features.SharedNames) && statement.Sql.Split(' ')[0] == "deallocate";
        if (statement.CopyData is not null || deallocatesShared)
            return new Message.Run("", statement);

        name =
            statement.MayReset ? ResetStatementName
            : statement.Sql.Split(' ')[0] == "select" ? _statementGrammar.NextStatementName()
            : UtilityStatementName;
        _parsedStatements.TryAdd((client, name), statement);
        return _random.Next(2) == 0 ? new Message.Parse(name, statement) : new Message.Run(name, statement);
    }

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];
}
