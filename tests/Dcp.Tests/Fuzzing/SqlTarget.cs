using System.Text;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Tests.Sql;

namespace Dcp.Tests.Fuzzing;

/// <summary>
/// Everything that reads a client's SQL or a function's body. The shortcuts agree with the full analysis. The first
/// byte selects the lexer's rules.
/// </summary>
internal sealed class SqlTarget : FuzzTarget
{
    /// <summary>Most tests write in lower case, and coverage does not lead the fuzzer to another case.</summary>
    public override IEnumerable<byte[]> GetSeeds() =>
        FuzzInput.AddRepetitions(
            from text in SourceLiterals.Read("tests/Dcp.Tests/Sql/")
            where text.Contains(' ')
            from spelling in new[] { text, text.ToUpperInvariant() }.Distinct()
            select (byte[])[0, .. Encoding.UTF8.GetBytes(spelling)]
        );

    public override IEnumerable<byte[]> GetWords() =>
        SourceLiterals.ReadWords("src/Dcp.Server/Sql/", "tests/Dcp.Tests/Sql/ShortcutOracle.cs");

    /// <summary>A text is analyzed about 30 times.</summary>
    private protected override long GetAllocationLimit(byte[] input) => (1 << 20) + (30 * 500L * input.Length);

    private protected override byte[] Expand(byte[] input) => FuzzInput.RepeatMiddle(input);

    private protected override void Run(byte[] input)
    {
        if (input is not [var choice, .. var sql])
            return;
        var rules = ShortcutOracle.Rules[choice % ShortcutOracle.Rules.Length];
        SqlLexer lexer = new(sql, rules);
        for (var previousEnd = -1; lexer.Read(); previousEnd = lexer.TokenEnd)
        {
            if (lexer.TokenEnd <= previousEnd || lexer.TokenEnd > sql.Length)
                Assert.Fail($"the token after {previousEnd} ends at {lexer.TokenEnd}");
        }

        ShortcutOracle.AssertSame(sql, rules);
        AssertHarmlessFingerprint(sql);
        RunOtherReaders(sql, rules);
    }

    /// <summary>Fingerprints appear in logs and on terminals.</summary>
    private static void AssertHarmlessFingerprint(byte[] sql)
    {
        var text = QueryFingerprint.ToText(QueryFingerprint.WritePrefix(sql, new byte[QueryFingerprint.MaxLength]));
        Assert.DoesNotContain(text, char.IsControl);
    }

    private static void RunOtherReaders(byte[] sql, LexerRules rules)
    {
        _ = SqlAnalyzer.AnalyzeFunction(sql, null);
        _ = SqlAnalyzer.AnalyzeFunction(sql, RoutineArguments.None);
        _ = TraceParent.Parse(sql);
        _ = ReadRoutingScan.IsSelect(ReadRoutingScan.SkipLeadingComments(sql, out _));
        _ = ReadRoutingScan.HashFingerprint(sql);
        _ = StatementTitle.Parse(sql);
        _ = TransactionStart.Parse(sql);
        _ = TransactionStart.ParseSet(sql);
        _ = TransactionStart.IsLocalSet(sql, out _);
        _ = TransactionStart.IsTransactionEnd(sql);
        _ = ParseDependencyScan.Find(sql, rules);
        _ = SequenceCall.FindAll(sql, rules);
        _ = SequenceCall.StandsAlone(sql, rules);
        _ = WriteScan.Read(sql, rules);
        _ = ExclusiveDatabaseCommand.ParseDatabaseName(sql);
    }
}
