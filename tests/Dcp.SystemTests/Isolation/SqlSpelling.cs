using System.Text.RegularExpressions;

namespace Dcp.SystemTests.Isolation;

/// <summary>Rewrites SQL into random spellings that mean the same to the database.</summary>
internal static partial class SqlSpelling
{
    /// <summary>The length of a comment that makes a query too long for dcp to analyze.</summary>
    private const int UnanalyzedLength = 1_100_000;

    /// <summary>Lengths of comments: none, more than a pooler's buffer has, and several times that.</summary>
    private static readonly int[] s_paddingLengths = [0, 0, 0, 0, 0, 0, 33_000, 110_000];

    public static string Randomize(Random random, string sql)
    {
        var text = random.Next(11) switch
        {
            0 => MapOutsideQuotes(sql, part => part.ToUpperInvariant()),
            1 => MapOutsideQuotes(sql, part => part.Replace(" ", " /* and */ ", StringComparison.Ordinal)),
            2 => MapOutsideQuotes(sql, part => part.Replace(" ", "\n-- ;\n", StringComparison.Ordinal)),
            3 => $"  {sql} ",
            4 => MapOutsideQuotes(sql, part => part.Replace(" ", "/* /* ' */ ; $$ */", StringComparison.Ordinal)),
            5 => MapOutsideQuotes(sql, part => part.Replace("(", "\t--)\r(", StringComparison.Ordinal)),
            6 => MapOutsideQuotes(sql, part =>
                ShopObjectRegex().Replace(part, name => $"\"shop\" . {RandomizeName(random, name.Groups[1].Value)}")
            ),
            7 or 8 => QuotedRegex().Replace(sql, text => RandomizeLiteral(random, text.Value)),
            _ => sql,
        };
        var paddingLength =
            random.Next(60) == 0 ? UnanalyzedLength : s_paddingLengths[random.Next(s_paddingLengths.Length)];
        if (paddingLength == 0)
            return text;
        var comment = $"/* {new string('x', paddingLength)} */";
        return random.Next(2) == 0 ? $"{comment} {text}" : $"{text} {comment}";
    }

    /// <summary>Ways to write the name of a custom setting.</summary>
    public static string RandomizeName(Random random, string name) =>
        random.Next(5) switch
        {
            0 => $"\"{name}\"",
            1 => name.ToUpperInvariant(),
            2 => $"\"{char.ToUpperInvariant(name[0])}{name[1..]}\"",
            3 => $"U&\"\\{(int)name[0]:x4}{name[1..]}\"",
            _ => name,
        };

    /// <summary>Abbreviates long padding comments, for failure messages.</summary>
    public static string Shorten(string sql) => PaddingRegex().Replace(sql, match => $"({match.Length} x)");

    /// <summary>Other ways to write a string. Names in quotes and code stay as they are.</summary>
    private static string RandomizeLiteral(Random random, string quoted) =>
        quoted is not ['\'', not '\'', ..]
            ? quoted
            : random.Next(5) switch
            {
                0 => $"E'\\{Convert.ToString(quoted[1], 8).PadLeft(3, '0')}{quoted[2..]}",
                1 => $"U&'\\{(int)quoted[1]:x4}{quoted[2..]}",
                2 => $"$q${quoted[1..^1]}$q$",
                3 => $"{quoted[..2]}'\n'{quoted[2..]}",
                _ => $"e{quoted}",
            };

    private static string MapOutsideQuotes(string sql, Func<string, string> change) =>
        string.Concat(QuotedRegex().Split(sql).Select((part, i) => i % 2 == 0 ? change(part) : part));

    [GeneratedRegex("""('[^']*'|"[^"]*"|\$\$.*?\$\$)""", RegexOptions.Singleline)]
    private static partial Regex QuotedRegex();

    [GeneratedRegex(@"shop\.(\w+)")]
    private static partial Regex ShopObjectRegex();

    [GeneratedRegex("x{100,}")]
    private static partial Regex PaddingRegex();
}
