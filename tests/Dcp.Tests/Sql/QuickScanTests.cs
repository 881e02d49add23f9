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

    private static readonly string[] s_starts = ["", "select ", "select", "insert into ", "update ", "delete", "begin"];

    private static readonly Gen<string> s_texts = Gen.Select(
        Gen.Int[0, s_starts.Length - 1],
        Gen.Int[0, s_words.Length - 1].Array[0, 10],
        (start, words) => s_starts[start] + string.Concat(words.Select(word => s_words[word]))
    );

    private static readonly SqlRules[] s_rules =
    [
        SqlRules.Standard,
        SqlRules.Backslashes,
        SqlRules.OtherEncoding,
        SqlRules.TwoBytes,
        SqlRules.Unsure,
    ];

    private static readonly KnownNames[] s_names =
    [
        KnownNames.Bare,
        KnownNames.Trusting(null, routesReads: true),
        KnownNames.Unread(new CustomNames()),
        Entering.Names(),
        Entering.Names(routesReads: true),
        Entering.Trigger("audited", "enter").Names(),
        Entering.View("counted", "enter").Names(routesReads: true),
    ];

    private static Catalogue Entering =>
        new Catalogue().Function("enter", "begin listen a; end").Function("x", "begin end", "s");

    [Fact]
    public void The_quick_scan_gives_the_facts_of_the_tokenizer() =>
        s_texts
            .Seeded()
            .Sample(
                text =>
                {
                    var sql = Encoding.UTF8.GetBytes(text);
                    foreach (var names in s_names)
                    {
                        foreach (var rules in s_rules)
                        {
                            if (QuickScan.TryRead(sql, rules, names, out var quick))
                                AssertSame(FactsBuilder.Read(sql, rules, names), quick, names);
                        }
                    }
                },
                iter: 50_000
            );

    [Fact]
    public void A_text_has_the_same_facts_in_a_query_and_in_a_parse() =>
        Gen.Select(
                s_texts,
                Gen.OneOf(Gen.Byte, Gen.Char["\0;(.'$ f"].Select(letter => (byte)letter)).Array[0, 16],
                Gen.Int[0, s_names.Length - 1]
            )
            .Seeded()
            .Sample(
                (text, types, which) =>
                {
                    var names = s_names[which];
                    byte[] query = [.. Encoding.UTF8.GetBytes(text.Replace('\0', ' ')), 0];
                    var count = types.Length / sizeof(int);
                    byte[] parse = [.. query, 0, (byte)count, .. types.AsSpan(0, count * sizeof(int))];
                    AssertSame(TextFacts.Of(query, default, names), TextFacts.Of(parse, default, names), names);
                },
                iter: 20_000
            );

    [Fact]
    public void Any_bytes_are_read_to_the_end() =>
        Gen.OneOf(Gen.Byte.Array[0, 200], s_texts.Select(text => Encoding.UTF8.GetBytes(text)))
            .Seeded()
            .Sample(
                bytes =>
                {
                    foreach (var rules in s_rules)
                    {
                        SqlReader reader = new(bytes, rules);
                        for (var last = -1; reader.Read(); last = reader.Next)
                            Assert.True(reader.Next > last);

                        TextFacts.Of(bytes, rules, s_names[^1]);
                    }

                    FactsBuilder.ReadFunction(bytes, null);
                    FactsBuilder.ReadFunction(bytes, RoutineArguments.None);
                    FactsBuilder.ReadFunction(
                        [.. "declare x text := 'a'; begin x := x || 't'; execute "u8, .. bytes],
                        RoutineArguments.None
                    );
                },
                iter: 20_000
            );

    private static void AssertSame(TextFacts expected, TextFacts actual, KnownNames names)
    {
        var ignored = names.RoutesReads ? TextTraits.None : TextTraits.Primary;
        Assert.Equal(
            (expected.Effects, expected.Indirect, expected.Traits | ignored),
            (actual.Effects, actual.Indirect, actual.Traits | ignored)
        );
        Assert.Equal(
            expected.Steps.ToArray().Select(step => step.Kind),
            actual.Steps.ToArray().Select(step => step.Kind)
        );
    }
}
