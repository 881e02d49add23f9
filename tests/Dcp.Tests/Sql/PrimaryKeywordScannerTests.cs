using System.Text;
using CsCheck;
using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

public sealed class PrimaryKeywordScannerTests
{
    private const string Filler = " customer.id, 'list' = uuid, merged_at ";

    private static readonly string[] s_words =
    [
        "insert",
        "UPDATE",
        "delete",
        "Merge",
        "for",
        "update",
        "for no key update",
        "share",
        "pg_stat_activity",
        "\"pg_locks\"",
        "txid_current",
        "inet_server_addr",
        "last_value",
        "updated_at",
        "performer",
        "7",
        "'",
        "\"",
        ".",
        ", ",
        " ",
        " ",
        "é",
        "$",
        "/*",
        "*/",
    ];

    [Theory]
    [InlineData("insert")]
    [InlineData("Update")]
    [InlineData("DELETE")]
    [InlineData("merge")]
    [InlineData("upsert")]
    [InlineData("for")]
    [InlineData("pg_")]
    [InlineData("txid_")]
    [InlineData("inet_server")]
    [InlineData("last_value")]
    public void A_keyword_is_found_at_any_position(string word)
    {
        Assert.False(MayContainKeyword(Filler));
        for (var length = 0; length <= Filler.Length; length++)
        {
            Assert.True(MayContainKeyword($"{Filler[..length]} {word} {Filler}"));
            Assert.True(MayContainKeyword($"{Filler[..length]} {word}"));
            Assert.False(MayContainKeyword($"{Filler[..length]}a{word} {Filler}"));
        }
    }

    [Fact]
    public void Without_a_keyword_match_the_full_analysis_never_requires_the_primary() =>
        Gen.Int[0, s_words.Length - 1]
            .Array[0, 12]
            .Select(wordIndexes => $"select {string.Concat(wordIndexes.Select(word => s_words[word]))}\0")
            .Seeded()
            .Sample(text =>
                MayContainKeyword(text)
                || !SqlAnalyzer
                    .Analyze(Encoding.UTF8.GetBytes(text), default, TestSchema.LenientEffects)
                    .HasAny(SqlTraits.RequiresPrimary)
            );

    private static bool MayContainKeyword(string text) =>
        PrimaryKeywordScanner.MayContainKeyword(Encoding.UTF8.GetBytes(text));
}
