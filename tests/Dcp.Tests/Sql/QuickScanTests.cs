using System.Text;
using CsCheck;
using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

public sealed class QuickScanTests
{
    private static readonly string[] s_words =
    [
        "select",
        "select ",
        " ",
        " ",
        ";",
        "'",
        "\"",
        "$$",
        "$a$",
        "--",
        "/*",
        "*/",
        "\n",
        "set",
        "SET",
        "set_config",
        "(",
        ")",
        ",",
        "'a.b'",
        "true",
        "false",
        "x",
        "_",
        ".",
        "listen",
        "into",
        "INTO",
        "temp",
        "pg_temp",
        "create",
        "insert",
        "update ",
        "begin",
        "pg_advisory_lock",
        "setseed",
        "nextval",
        "\"",
        ".",
        "/",
        "&",
        "u&\"",
        "pg_prepared_statements",
        "with ",
        "hold",
        "declare",
        "é",
        "E'\\'",
        "prepare",
        "$1",
        "\0",
        "insert into ",
        " into ",
        "upsert",
        "for ",
        "share",
        "count",
        "enter",
        "counted",
        "audited",
        "t",
        "1",
        " as ",
        "::",
        "[",
        "]",
        "txid_x",
        "end",
        "commit",
        "rollback",
        "delete ",
        "\\",
        "do ",
        "execute ",
        "format",
        "||",
        "if ",
        " then ",
        " loop ",
        ":=",
        "%s",
        "function ",
        "atomic",
    ];

    private static readonly string[] s_prefixes =
    [
        "",
        "select ",
        "select",
        "insert into ",
        "update ",
        "delete",
        "begin",
    ];

    private static readonly Gen<string> s_texts = Gen.Select(
        Gen.Int[0, s_prefixes.Length - 1],
        Gen.Int[0, s_words.Length - 1].Array[0, 10],
        (prefixIndex, wordIndexes) => s_prefixes[prefixIndex] + string.Concat(wordIndexes.Select(word => s_words[word]))
    );

    private static readonly LexerRules[] s_rules =
    [
        LexerRules.Standard,
        LexerRules.BackslashEscapes,
        LexerRules.NonUtf8,
        LexerRules.AsciiUnsafe,
        LexerRules.Uncertain,
    ];

    private static readonly SchemaEffects[] s_schemas =
    [
        SchemaEffects.Untracked,
        SchemaEffects.CreateEmpty(null, routesReads: true),
        SchemaEffects.CreateUnknown(new CustomSettingNames()),
        SchemaWithListen.BuildEffects(),
        SchemaWithListen.BuildEffects(routesReads: true),
        SchemaWithListen.AddTrigger("audited", "enter").BuildEffects(),
        SchemaWithListen.AddView("counted", "enter").BuildEffects(routesReads: true),
    ];

    private static TestSchema SchemaWithListen =>
        new TestSchema().AddFunction("enter", "begin listen a; end").AddFunction("x", "begin end", "s");

    [Fact]
    public void Observing_only_adds_a_trait_to_the_analysis_of_a_text_whose_code_has_effects()
    {
        var schemas = s_schemas.Select(schema => (Catalog: schema, Observed: schema.ForObserving())).ToArray();
        s_texts
            .Seeded()
            .Sample(
                text =>
                {
                    var sql = Encoding.UTF8.GetBytes(text);
                    var own = SqlAnalyzer.Analyze(sql, LexerRules.Standard, SchemaEffects.Untracked);
                    foreach (var (catalog, schema) in schemas)
                    {
                        var observed = SqlAnalysis.Analyze(sql, LexerRules.Standard, schema);
                        var effects = SqlAnalyzer.Analyze(sql, LexerRules.Standard, catalog).IndirectEffects;
                        AssertSame(
                            own,
                            observed with
                            {
                                Traits = observed.Traits & ~SqlTraits.HasCatalogEffects,
                            },
                            SchemaEffects.Untracked
                        );
                        Assert.Equal(
                            (effects & ~StateEffects.Transient) != 0,
                            observed.HasAny(SqlTraits.HasCatalogEffects)
                        );
                    }
                },
                iter: 20_000
            );
    }

    [Fact]
    public void The_quick_scan_gives_the_same_analysis_as_the_lexer() =>
        s_texts
            .Seeded()
            .Sample(
                text =>
                {
                    var sql = Encoding.UTF8.GetBytes(text);
                    foreach (var schema in s_schemas)
                    {
                        foreach (var rules in s_rules)
                        {
                            if (QuickScan.TryAnalyze(sql, rules, schema, out var quickAnalysis))
                                AssertSame(SqlAnalyzer.Analyze(sql, rules, schema), quickAnalysis, schema);
                        }
                    }
                },
                iter: 50_000
            );

    [Fact]
    public void A_text_has_the_same_analysis_in_a_query_and_in_a_parse() =>
        Gen.Select(
                s_texts,
                Gen.OneOf(Gen.Byte, Gen.Char["\0;(.'$ f"].Select(letter => (byte)letter)).Array[0, 16],
                Gen.Int[0, s_schemas.Length - 1]
            )
            .Seeded()
            .Sample(
                (text, typeOidBytes, schemaIndex) =>
                {
                    var schema = s_schemas[schemaIndex];
                    byte[] query = [.. Encoding.UTF8.GetBytes(text.Replace('\0', ' ')), 0];
                    var count = typeOidBytes.Length / sizeof(int);
                    byte[] parse = [.. query, 0, (byte)count, .. typeOidBytes.AsSpan(0, count * sizeof(int))];
                    AssertSame(
                        SqlAnalysis.Analyze(query, default, schema),
                        SqlAnalysis.Analyze(parse, default, schema),
                        schema
                    );
                },
                iter: 20_000
            );

    /// <summary>With a new search at each semicolon, a megabyte would block an event loop for minutes.</summary>
    [Theory]
    [Trait("Category", "Long")]
    [InlineData("select 1", ";", "", true)]
    [InlineData("update t set a = 1", "; ", "", true)]
    [InlineData("select 1", ";\n", "listen a", false)]
    public void A_run_of_semicolons_is_read_once(string statement, string semicolon, string end, bool isHarmless)
    {
        var sql = Encoding.UTF8.GetBytes(statement + string.Concat(Enumerable.Repeat(semicolon, 10_000)) + end);

        Assert.Equal(isHarmless, QuickScan.TryAnalyze(sql, LexerRules.Standard, SchemaEffects.Untracked, out _));
        Assert.InRange(StepCounter.CountQuickScan(sql), sql.Length / 2, 2 * sql.Length);
    }

    [Fact]
    public void Analysis_of_random_bytes_terminates_without_throwing() =>
        Gen.OneOf(Gen.Byte.Array[0, 200], s_texts.Select(text => Encoding.UTF8.GetBytes(text)))
            .Seeded()
            .Sample(
                bytes =>
                {
                    foreach (var rules in s_rules)
                    {
                        SqlLexer lexer = new(bytes, rules);
                        for (var previousEnd = -1; lexer.Read(); previousEnd = lexer.TokenEnd)
                            Assert.True(lexer.TokenEnd > previousEnd);

                        SqlAnalysis.Analyze(bytes, rules, s_schemas[^1]);
                    }

                    SqlAnalyzer.AnalyzeFunction(bytes, null);
                    SqlAnalyzer.AnalyzeFunction(bytes, RoutineArguments.None);
                    SqlAnalyzer.AnalyzeFunction(
                        [.. "declare x text := 'a'; begin x := x || 't'; execute "u8, .. bytes],
                        RoutineArguments.None
                    );
                },
                iter: 20_000
            );

    private static void AssertSame(SqlAnalysis expected, SqlAnalysis actual, SchemaEffects schema)
    {
        var ignoredTraits = schema.RoutesReads ? SqlTraits.None : SqlTraits.RequiresPrimary;
        Assert.Equal(
            (expected.Effects, expected.IndirectEffects, expected.Traits | ignoredTraits),
            (actual.Effects, actual.IndirectEffects, actual.Traits | ignoredTraits)
        );
        Assert.Equal(
            expected.Steps.ToArray().Select(step => step.Kind),
            actual.Steps.ToArray().Select(step => step.Kind)
        );
    }
}
