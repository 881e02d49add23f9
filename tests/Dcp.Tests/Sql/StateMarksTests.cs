using System.Text;
using CsCheck;
using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

public sealed class StateMarksTests
{
    private const string Filler = "select abcdefghijklmopqrstuvwxyz, 0123456789";

    [Theory]
    [InlineData("")]
    [InlineData("int")]
    [InlineData("select in_f, int_o from \"point\".\"pg\" where i = n.x and f) and g")]
    public void Finds_nothing_where_there_is_nothing(string text) => Assert.Equal(-1, IndexOf(text));

    [Theory]
    [InlineData(";")]
    [InlineData("x(")]
    [InlineData(" (")]
    [InlineData("&")]
    [InlineData("nto")]
    [InlineData("NtO")]
    [InlineData("pg_")]
    [InlineData("Pg_")]
    [InlineData(").")]
    [InlineData("].")]
    [InlineData(" .")]
    [InlineData("\n.")]
    [InlineData("/.")]
    public void Finds_the_mark_wherever_it_is(string mark)
    {
        for (var length = 0; length <= Filler.Length; length++)
        {
            for (var at = 0; at <= length; at++)
                Assert.Equal([at], All(Filler[..length].Insert(at, mark)));
        }
    }

    [Fact]
    public void Finds_what_a_search_byte_by_byte_finds() =>
        Gen.Char["nNtToOpPgG_;(&)[]./ \n$09,x"]
            .Array[0, 60]
            .Select(letters => new string(letters))
            .Seeded()
            .Sample(text => Assert.Equal(Slowly(text), All(text)), iter: 5000);

    private static int IndexOf(string text) => All(text) is [var first, ..] ? first : -1;

    private static List<int> All(string text)
    {
        List<int> found = [];
        StateMarks marks = new(Encoding.ASCII.GetBytes(text));
        while (marks.TryNext(out var at))
            found.Add(at);
        return found;
    }

    private static List<int> Slowly(string text) =>
        [
            .. Enumerable
                .Range(0, text.Length)
                .Where(at =>
                    text[at] is ';' or '&'
                    || (at + 1 < text.Length && text[at + 1] == '(' && text[at] != ',')
                    || (at + 2 < text.Length && char.ToLowerInvariant(text[at]) == 'n' && text[at + 2] is 'o' or 'O')
                    || (at + 2 < text.Length && char.ToLowerInvariant(text[at]) == 'p' && text[at + 2] == '_')
                    || (
                        at + 2 < text.Length
                        && (text[at], text[at + 1], text[at + 2]) is ('$' or '0' or '9', '0' or '9', '.')
                    )
                    || Array.Exists([").", "].", " .", "\n.", "/."], word =>
                        text[at..].StartsWith(word, StringComparison.OrdinalIgnoreCase)
                    )
                ),
        ];
}
