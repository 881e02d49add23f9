using System.Text;
using CsCheck;
using Dcp.Server.Sql;

namespace Dcp.Tests.Session;

/// <summary>
/// A plain query takes the short way, which does not look at its other facts.
/// </summary>
public sealed class PlainQueryTests
{
    private static readonly string[] s_words =
    [
        "select ",
        "SELECT 1",
        "with ",
        "show ",
        "begin",
        "update ",
        "delete ",
        "release ",
        "rollback",
        "reset",
        "RESET ",
        "discard ",
        "Discard ALL",
        "set ",
        "set x to ",
        "default",
        "deallocate ",
        "DEALLOCATE all",
        "all",
        " ",
        "\t",
        "\r\n",
        ";",
        "; ",
        "'",
        "--",
        "/*",
        "*/",
        "\0",
        "\0\0\0",
        "x",
        "_",
        "é",
    ];

    [Fact]
    public void A_plain_query_resets_nothing_and_takes_no_statements_away() =>
        Gen.Int[0, s_words.Length - 1]
            .Array[0, 12]
            .Seeded()
            .Sample(
                words =>
                {
                    var text = string.Concat(words.Select(word => s_words[word]));
                    var sql = Encoding.UTF8.GetBytes(text);
                    if (!TextFacts.Of(sql, default, KnownNames.Bare).IsPlain)
                        return;

                    var facts = FactsBuilder.Read(sql, default, KnownNames.Bare);
                    Assert.False(facts.MayReset, text);
                    Assert.False(facts.Has(TextTraits.TakesAll), text);
                    Assert.Null(facts.Details?.Deallocates);
                },
                iter: 100_000
            );
}
