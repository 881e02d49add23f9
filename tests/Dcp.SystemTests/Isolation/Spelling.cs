using System.Text.RegularExpressions;

namespace Dcp.SystemTests.Isolation;

/// <summary>Other texts that mean the same to the database.</summary>
internal static partial class Spelling
{
    /// <summary>The length of a comment that makes a query too long to be read.</summary>
    private const int Unread = 1_100_000;

    /// <summary>Lengths of comments: none, more than a pooler's buffer has, and several times that.</summary>
    private static readonly int[] s_paddings = [0, 0, 0, 0, 0, 0, 33_000, 110_000];

    public static string Any(Random random, string sql)
    {
        var text = random.Next(11) switch
        {
            0 => Outside(sql, part => part.ToUpperInvariant()),
            1 => Outside(sql, part => part.Replace(" ", " /* and */ ", StringComparison.Ordinal)),
            2 => Outside(sql, part => part.Replace(" ", "\n-- ;\n", StringComparison.Ordinal)),
            3 => $"  {sql} ",
            4 => Outside(sql, part => part.Replace(" ", "/* /* ' */ ; $$ */", StringComparison.Ordinal)),
            5 => Outside(sql, part => part.Replace("(", "\t--)\r(", StringComparison.Ordinal)),
            6 => Outside(sql, part =>
                InShop().Replace(part, name => $"\"shop\" . {AnyName(random, name.Groups[1].Value)}")
            ),
            7 or 8 => Quoted().Replace(sql, text => AnyText(random, text.Value)),
            _ => sql,
        };
        var padding = random.Next(60) == 0 ? Unread : s_paddings[random.Next(s_paddings.Length)];
        if (padding == 0)
            return text;
        var comment = $"/* {new string('x', padding)} */";
        return random.Next(2) == 0 ? $"{comment} {text}" : $"{text} {comment}";
    }

    /// <summary>Ways to write the name of a custom setting.</summary>
    public static string AnyName(Random random, string name) =>
        random.Next(5) switch
        {
            0 => $"\"{name}\"",
            1 => name.ToUpperInvariant(),
            2 => $"\"{char.ToUpperInvariant(name[0])}{name[1..]}\"",
            3 => $"U&\"\\{(int)name[0]:x4}{name[1..]}\"",
            _ => name,
        };

    /// <summary>A text for people: long comments are only mentioned.</summary>
    public static string Shorten(string sql) => Long().Replace(sql, match => $"({match.Length} x)");

    /// <summary>Other ways to write a string. Names in quotes and code stay as they are.</summary>
    private static string AnyText(Random random, string quoted) =>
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

    private static string Outside(string sql, Func<string, string> change) =>
        string.Concat(Quoted().Split(sql).Select((part, i) => i % 2 == 0 ? change(part) : part));

    [GeneratedRegex("""('[^']*'|"[^"]*"|\$\$.*?\$\$)""", RegexOptions.Singleline)]
    private static partial Regex Quoted();

    [GeneratedRegex(@"shop\.(\w+)")]
    private static partial Regex InShop();

    [GeneratedRegex("x{100,}")]
    private static partial Regex Long();
}
