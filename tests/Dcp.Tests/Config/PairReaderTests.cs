using CsCheck;
using Dcp.Server.Config.Ini;

namespace Dcp.Tests.Config;

public sealed class PairReaderTests
{
    [Theory]
    [InlineData("", "")]
    [InlineData("  \t ", "")]
    [InlineData("host=a port=1", "host:a|port:1")]
    [InlineData("  host = a\tport =1 ", "host:a|port:1")]
    [InlineData("password=a,b=c;d", "password:a,b=c;d")]
    [InlineData("host=a,b,c   port = 5432", "host:a,b,c|port:5432")]
    [InlineData("password='it''s = here' user=u", "password:it's = here|user:u")]
    [InlineData("a='x'b=y", "a:x|b:y")]
    [InlineData("a=x'y", "a:x'y")]
    [InlineData("a=1 a=2", "a:1|a:2")]
    public void Pairs_are_parsed(string text, string expected)
    {
        var pairs = PairReader.Read(text, out var error);

        Assert.Null(error);
        Assert.Equal(expected, string.Join('|', pairs.Select(p => $"{p.Key}:{p.Value}")));
    }

    [Theory]
    [InlineData("host", "expected key=value pairs; put values with spaces in single quotes")]
    [InlineData("host a=b", "expected key=value pairs; put values with spaces in single quotes")]
    [InlineData("host=a ; the main one", "a comment must be on its own line")]
    [InlineData("host=a,port=1,password=secret", "separate the pairs with a space, not a comma")]
    [InlineData("host=a;port=1", "separate the pairs with a space, not a semicolon")]
    [InlineData("host=a; port=1", "separate the pairs with a space, not a semicolon")]
    [InlineData("port=1\u00a0dbname=b", "separate the pairs with a space, not a no-break space (U+00A0)")]
    [InlineData("dbname=b \u00a0user=c", "separate the pairs with a space, not a no-break space (U+00A0)")]
    [InlineData("\"host=a port=1\"", "remove the quotes around the key=value pairs")]
    [InlineData("dbname=b|user=c", "separate the pairs with a space, not \"|\"")]
    [InlineData("=b", "missing key before =")]
    [InlineData("a=b =c", "missing key before =")]
    [InlineData("host=", "host has no value; omit the key instead")]
    [InlineData("host=''", "host has an empty value; omit the key instead")]
    [InlineData("q='select 1", "the value of q has no closing single quote")]
    [InlineData("q='it''", "the value of q has no closing single quote")]
    public void Syntax_errors_are_explained(string text, string expected)
    {
        PairReader.Read(text, out var error);

        Assert.Equal(expected, error);
    }

    [Fact]
    public void Any_values_survive_quoting()
    {
        var valueGenerator = Gen.String.Where(s => s.Length > 0);
        Gen.Select(Gen.String[Gen.Char.AlphaNumeric, 1, 8], valueGenerator)
            .List[0, 6]
            .Seeded()
            .Sample(pairs =>
            {
                var text = string.Join(
                    ' ',
                    pairs.Select(p => $"{p.Item1}='{p.Item2.Replace("'", "''", StringComparison.Ordinal)}'")
                );

                var parsedPairs = PairReader.Read(text, out var error);

                return error is null && parsedPairs.Select(p => (p.Key, p.Value)).SequenceEqual(pairs);
            });
    }
}
