using System.Text;
using CsCheck;
using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

public sealed class QueryFingerprintTests
{
    /// <summary>Constants of every form. "zqx" marks text that must not appear in a fingerprint.</summary>
    private static readonly string[] s_constants =
    [
        "'zqx'",
        "'it''s zqx'",
        "'zqx -- no comment'",
        "E'zqx\\'s'",
        "b'1010'",
        "N'zqx'",
        "$$zqx$$",
        "$tag$zqx ' $ $$ zqx$tag$",
        "17",
        "-17",
        "+1.5e-3",
        ".5",
        "0x1F",
        "1_000_000",
        "$1",
        "$12",
    ];

    [Theory]
    [InlineData("SELECT * FROM Users WHERE id = 17", "select * from users where id = ?")]
    [InlineData("select *\n  from users -- of today\n where id=17;", "select * from users where id = ?")]
    [InlineData("select a.b, count(*) from \"My Table\" a", "select a.b, count(*) from \"My Table\" a")]
    [InlineData("update t set a = a - 1, b = -1 where c >= 'x'", "update t set a = a - ?, b = ? where c >= ?")]
    [InlineData("select 1 where x in (1, 2,3 , 4)", "select ? where x in (?)")]
    [InlineData("insert into t (a, b) values (1, 'a'), (2, 'b'), ($1, $2)", "insert into t (a, b) values (?)")]
    [InlineData("select '2026-12-24'::date, x::int[]", "select ?::date, x::int[]")]
    [InlineData("select /* a /* nested */ comment */ 1;select 2", "select ?; select ?")]
    [InlineData("select t1.c2 from t1", "select t1.c2 from t1")]
    [InlineData("select d ->> 'key', d#>'{a}' from t", "select d ->> ?, d #> ? from t")]
    [InlineData("", "")]
    [InlineData("select 'not ended", "select ?")]
    [InlineData("select \"not ended", "select...")]
    [InlineData("select 'a\\' or secret", "select ?...")]
    public void A_statement_has_the_expected_fingerprint(string sql, string fingerprint) =>
        Assert.Equal(fingerprint, Fingerprint(sql));

    [Fact]
    public void Values_neither_change_nor_appear_in_the_fingerprint() =>
        Gen.Select(OneOf(s_constants), OneOf(s_constants), OneOf(s_constants).Array[1, 9])
            .Seeded()
            .Sample(
                (firstConstant, secondConstant, listConstants) =>
                {
                    var fingerprint = Fingerprint(
                        $"select f({firstConstant}) from t where a = {secondConstant} and b in ({string.Join(", ", listConstants)}) limit {firstConstant}"
                    );

                    Assert.Equal(
                        "select f(?) from t where a = ? and b in (?) limit ?",
                        fingerprint.Replace("- ?", "?").Replace("+ ?", "?")
                    );
                }
            );

    [Fact]
    public void Whitespace_comments_and_case_do_not_change_the_fingerprint()
    {
        string[] blanks = [" ", "\n", "\t ", " /* 1 ' */ ", "--'\n"];
        string[] words = ["select", "a", ",", "b", "from", "t", "where", "a", "=", "'x'"];
        Gen.Select(OneOf(blanks).Array[words.Length], Gen.Bool.Array[words.Length])
            .Seeded()
            .Sample(
                (separators, isUpper) =>
                {
                    var sql = string.Concat(
                        words.Select((word, i) => (isUpper[i] ? word.ToUpperInvariant() : word) + separators[i])
                    );
                    return Fingerprint(sql) == "select a, b from t where a = ?";
                }
            );
    }

    [Fact]
    public void The_fingerprint_of_any_bytes_fits_its_buffer() =>
        Gen.Select(
                Gen.OneOf(Gen.Byte.Array[0, 300], OneOf("'\"$a1.-+e/*?,()\\ "u8.ToArray()).Array[0, 300]),
                Gen.Int[3, 60]
            )
            .Seeded()
            .Sample(
                (sql, bufferLength) =>
                {
                    var text = QueryFingerprint.ToText(QueryFingerprint.Write(sql, new byte[bufferLength]));
                    Assert.DoesNotContain(text, char.IsControl);
                    Assert.True(text.Length <= bufferLength);
                }
            );

    /// <summary>With quadratic running time, a megabyte of each of these would take minutes.</summary>
    [Theory]
    [Trait("Category", "Long")]
    [InlineData("$1 ")]
    [InlineData("$a")]
    [InlineData("/*")]
    [InlineData("/")]
    [InlineData("'")]
    [InlineData("\"")]
    [InlineData("1e+")]
    [InlineData("1,")]
    [InlineData("(1),")]
    public void A_long_text_takes_linear_time(string repeatedText)
    {
        var sql = Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat(repeatedText, 10_000)));

        Assert.InRange(StepCounter.CountFingerprint(sql), sql.Length / 4, 20 * sql.Length);
    }

    /// <summary>A bulk INSERT must not have a different fingerprint for each number of rows.</summary>
    [Fact]
    public void A_truncated_VALUES_list_has_one_fingerprint_wherever_it_is_cut()
    {
        foreach (var row in (string[])["(1, 'a'), ", "(12345, 'b c'), "])
        {
            for (var count = 500; count < 520; count++)
            {
                var sql = $"insert into t (a, b) values {string.Concat(Enumerable.Repeat(row, count))}(1, 'a')";
                var fingerprint = QueryFingerprint.WritePrefix(Encoding.UTF8.GetBytes(sql), new byte[1000]);
                Assert.Equal("insert into t (a, b) values...", QueryFingerprint.ToText(fingerprint));
            }
        }
    }

    [Theory]
    [InlineData("set app.token = zqx")]
    [InlineData("SET LOCAL app.token TO \"zqx\", zqx; select 1")]
    [InlineData("set app.token = U&\"zqx\"")]
    [InlineData("alter role a set app.token = zqx")]
    [InlineData("select 'a\\'', 'zqx', 'b'")]
    [InlineData("select 'a'\n'b\\' zqx'")]
    [InlineData("select E'a'\n'\\'', 'zqx'")]
    [InlineData("select $a$ $b$ zqx $a$, 'zqx' -- zqx")]
    [InlineData("do $$begin perform zqx; end$$")]
    public void No_literal_value_appears_in_the_fingerprint(string sql) =>
        Assert.DoesNotContain("zqx", Fingerprint(sql), StringComparison.Ordinal);

    [Fact]
    public void No_value_leaks_after_a_multibyte_character_that_ends_in_a_backslash_byte()
    {
        byte[] sql = [.. "select E'"u8, 0x95, .. "\\', 'zqx', 'b'"u8];
        Assert.Equal("select ?...", QueryFingerprint.ToText(QueryFingerprint.Write(sql, new byte[100])));
    }

    private static Gen<T> OneOf<T>(T[] choices) => Gen.Int[0, choices.Length - 1].Select(i => choices[i]);

    private static string Fingerprint(string sql) =>
        QueryFingerprint.ToText(QueryFingerprint.Write(Encoding.UTF8.GetBytes(sql), new byte[1000]));
}
