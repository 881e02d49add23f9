using System.Buffers.Binary;
using System.Globalization;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Carries the seed of random() to a client's next server. No query shows the generator's state, so dcp draws numbers
/// at the end of each lease. If a seed yields those first, the client has drawn none since it set that seed. Otherwise
/// the first number is its next seed, so that its series stays repeatable. One for each client that has set a seed.
/// </summary>
internal sealed class RandomSeed(ClientSession session) : AppendedQuery
{
    /// <summary>After more transient errors in a row, the client keeps its server.</summary>
    private const int MaxRetries = 3;

    /// <summary>The bytes of a number, which no setting rounds.</summary>
    private const string DrawSql = "pg_catalog.encode(pg_catalog.float8send(pg_catalog.random()),'hex')";

    /// <summary>Draws two numbers, tries the client's last seed, and leaves a new one for the next client.</summary>
    internal static readonly Statement Statement = OwnCall.Define(
        "seed",
        $"SELECT {DrawSql},{DrawSql},pg_catalog.setseed($1),{DrawSql},pg_catalog.setseed($2)"
    );

    private string? _nextValue;
    private int _failureCount;

    /// <summary>The seed at the end of the last lease.</summary>
    internal string Value { get; set; } = ServerReset.GenerateSeed();

    /// <summary>The generator of the client's server continues the client's series.</summary>
    internal bool IsOnServer { get; private set; }

    internal bool IsDue => IsOnServer && !IsSent && !session.RetainsServer;

    /// <summary>Records a statement that may set a seed. The lease's last query finds its value.</summary>
    internal static void OnSet(ClientSession session)
    {
        var (tracker, server) = (session.StateTracker!, session.Lease.ActiveServer);
        if (tracker.Mode == SessionStateMode.Pin)
            tracker.PinPermanently();
        else if (server.Dialect.HasNativeCatalog)
            (tracker.Seed ??= new(session)).IsOnServer = true;
    }

    /// <summary>
    /// False only for a lone SELECT of constants, such as a driver's ping. Any name may be a view that draws, and that
    /// is newer than dcp's copy of the catalog.
    /// </summary>
    internal static bool MayBeUsedBy(ClientSession session, ClientRequest request)
    {
        if (
            request is not { IsSingleStatement: true, Analysis.IsPlain: true, Sql.IsEmpty: false }
            || session.RetainsServer
        )
            return true;

        SqlLexer lexer = new(request.Sql, session.LexerRules);
        lexer.Read();
        lexer.Skip("select"u8);
        while (lexer.Kind is SqlTokenKind.Number or SqlTokenKind.Semicolon || lexer.IsString || lexer.IsSymbol(','))
            lexer.Read();
        return lexer.Kind != SqlTokenKind.End;
    }

    /// <summary>Returns the step that gives a server the seed, which the caller has to send.</summary>
    internal RestoreStep Restore()
    {
        IsOnServer = true;
        return new(null, SettingNames.Seed, Value);
    }

    /// <summary>Forgets the lease's server. True if that may continue the client's series.</summary>
    internal bool Clear()
    {
        var wasOnServer = IsOnServer;
        (IsOnServer, _nextValue, _failureCount) = (false, null, 0);
        Abandon();
        return wasOnServer;
    }

    internal void Send(ServerConnection server) =>
        Send(server, Statement, endsBatch: true, Value, ServerReset.GenerateSeed());

    internal override void OnInternalRow(ReadOnlySpan<byte> body)
    {
        if (
            DataRowMessage.TryParse(body, out var row)
            && row.ToStrings() is [{ Length: 16 } first, { Length: 16 } second, _, var firstOfLastSeed, _]
        )
            _nextValue = first == firstOfLastSeed ? Value : FindSeed(ParseNumber(first), ParseNumber(second));
    }

    protected override void OnCompleted(ServerConnection server, ErrorFields? error)
    {
        // The query is still due then.
        if (error is { IsTransient: true } && ++_failureCount <= MaxRetries)
            return;

        if (error is not null || _nextValue is null)
        {
            session.StateTracker!.PinPermanently();
            return;
        }

        Value = _nextValue;
        Clear();
    }

    private static double ParseNumber(string hex) => BinaryPrimitives.ReadDoubleBigEndian(Convert.FromHexString(hex));

    private static string FindSeed(double first, double second) =>
        (SeedRecovery.Find(first, second) ?? first).ToString("R", CultureInfo.InvariantCulture);
}
