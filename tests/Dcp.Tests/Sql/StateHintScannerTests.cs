using System.Text;
using CsCheck;
using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

public sealed class StateHintScannerTests
{
    private const string Filler = "select abcdefghijklmopqrstuvwxyz, 0123456789";

    [Theory]
    [InlineData("")]
    [InlineData("int")]
    [InlineData("select in_f, int_o from \"point\".\"pg\" where i = n.x and f) and g")]
    public void A_text_without_a_marker_has_no_match(string text) => Assert.Equal(-1, FindFirst(text));

    [Theory]
    [InlineData(";")]
    [InlineData("x(")]
    [InlineData(" (")]
    [InlineData("&")]
    [InlineData("[")]
    [InlineData("nto")]
    [InlineData("NtO")]
    [InlineData("pg_")]
    [InlineData("Pg_")]
    [InlineData(").")]
    [InlineData("].")]
    [InlineData(" .")]
    [InlineData("\n.")]
    [InlineData("/.")]
    public void A_marker_is_found_at_any_position(string marker)
    {
        for (var length = 0; length <= Filler.Length; length++)
        {
            for (var position = 0; position <= length; position++)
                Assert.Equal([position], FindAll(Filler[..length].Insert(position, marker)));
        }
    }

    [Fact]
    public void The_scanner_matches_a_naive_byte_by_byte_search() =>
        Gen.Char["nNtToOpPgG_;(&)[]./ \n$09,x"]
            .Array[0, 60]
            .Select(letters => new string(letters))
            .Seeded()
            .Sample(text => Assert.Equal(FindAllNaive(text), FindAll(text)), iter: 5000);

    private static int FindFirst(string text) => FindAll(text) is [var first, ..] ? first : -1;

    private static List<int> FindAll(string text)
    {
        List<int> positions = [];
        StateHintScanner scanner = new(Encoding.ASCII.GetBytes(text));
        while (scanner.TryNext(out var position))
            positions.Add(position);
        return positions;
    }

    private static List<int> FindAllNaive(string text) =>
        [
            .. Enumerable
                .Range(0, text.Length)
                .Where(position =>
                    text[position] is ';' or '[' or '&'
                    || (position + 1 < text.Length && text[position + 1] == '(' && text[position] != ',')
                    || (
                        position + 2 < text.Length
                        && char.ToLowerInvariant(text[position]) == 'n'
                        && text[position + 2] is 'o' or 'O'
                    )
                    || (
                        position + 2 < text.Length
                        && char.ToLowerInvariant(text[position]) == 'p'
                        && text[position + 2] == '_'
                    )
                    || (
                        position + 2 < text.Length
                        && (text[position], text[position + 1], text[position + 2])
                            is ('$' or '0' or '9', '0' or '9', '.')
                    )
                    || Array.Exists([").", "].", " .", "\n.", "/."], word =>
                        text[position..].StartsWith(word, StringComparison.OrdinalIgnoreCase)
                    )
                ),
        ];
}
