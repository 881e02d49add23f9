using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Dcp.Server.Session;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Scripted;

/// <summary>
/// One statement of the scripted database. It knows <c>begin</c>, <c>commit</c>, <c>rollback</c>, <c>set X to V</c>,
/// <c>reset X</c>,
/// <c>reset all</c>, <c>discard all</c>, <c>listen X</c>, <c>unlisten X</c>, <c>notify X, 'T'</c>, <c>deallocate
/// all</c>, <c>deallocate X</c>, <c>prepare X as S</c>, <c>execute X</c>, <c>show X</c>, <c>set_config</c> as the
/// pooler writes it, <c>create temp table X</c>, and:
/// <list type="bullet">
/// <item><c>echo TOKEN</c>, <c>pid</c>, <c>notice TEXT</c>: one row</item>
/// <item><c>select echo TOKEN</c>: the same as a read. To dcp, an unknown command such as <c>echo</c> may write. So
/// are <c>select sleep</c>, <c>rows</c>, <c>fail</c>, <c>notice</c> and <c>settings</c></item>
/// <item><c>select write TOKEN</c>: looks like a read, but writes; <c>select rows N SIZE TOKEN</c> too</item>
/// <item><c>secret USER</c>: the user's name and secret, or no row; <c>secret of USER</c>: the secret alone</item>
/// <item><c>settings</c>: one row with the session's settings that differ from the defaults; <c>select host</c>: the
/// setting cluster_name</item>
/// <item><c>select nextval(N)</c>: takes the value N from a sequence; <c>select lastval()</c>: that value</item>
/// <item><c>select setseed(X)</c>, <c>select random()</c>: the numbers of PostgreSQL 14</item>
/// <item><c>load 'NAME'</c>, <c>drop table X</c>, <c>alter table X</c>: have no effect</item>
/// <item><c>tick</c>: a counter that grows with each call</item>
/// <item><c>notes</c>: how many notifications there have been</item>
/// <item><c>rows N SIZE</c>: N rows of that size</item>
/// <item><c>sleep MS</c>: takes that long, unless it is cancelled</item>
/// <item><c>copy in</c>, <c>copy in fail N</c> (an error after N messages of data), <c>copy out N SIZE</c></item>
/// <item><c>fail SQLSTATE</c>: an error; <c>die</c>: FATAL 57P01, then a close; <c>crash</c>, <c>crash half</c>: a
/// disconnect without an error, or in mid-message</item> <item><c>update NAME N [SQLSTATE]</c>: fails N times for that
/// name, with 40001 by default, then succeeds; <c>values NAME N ROWS SIZE</c>: the same, after sending ROWS rows</item>
/// <item><c>bad</c>: cannot be parsed</item>
/// <item><c>nonsense</c>: a reply that matches no request</item>
/// </list>
/// </summary>
internal sealed partial record ScriptedStatement(string Text, string Verb, string[] Arguments)
{
    /// <summary>The statement returns rows.</summary>
    internal bool HasRows =>
        Verb
            is "echo"
                or "guard"
                or "write"
                or "pid"
                or "settings"
                or "notes"
                or "tick"
                or "show"
                or "rows"
                or "sleep"
                or "notice"
                or "set_config"
                or "secret"
                or "state"
                or "values";

    /// <summary>The approximate size of the rows that the statement asks for.</summary>
    internal long ResultBytes =>
        Verb switch
        {
            "rows" => MeasureRows(countIndex: 0),
            "copy" when Argument(0) == "out" => MeasureRows(countIndex: 1),
            "values" => MeasureRows(countIndex: 2),
            _ => 0,
        };

    /// <summary>The command tag of a statement that has no effect.</summary>
    internal string FixedTag =>
        Verb switch
        {
            "close" => "CLOSE CURSOR ALL",
            "guard" => "SELECT 0",
            "drop" or "alter" => $"{Verb.ToUpperInvariant()} TABLE",
            _ => Verb.ToUpperInvariant(),
        };

    /// <summary>The first argument is ALL.</summary>
    internal bool IsAll => Argument(0).Equals("all", StringComparison.OrdinalIgnoreCase);

    /// <summary>The names of its columns.</summary>
    internal string[] Columns =>
        Verb == "guard" ? []
        : Verb == "state" ? ["kind", "name", "value"]
        : Verb == "secret" && Arguments.Length == 1 ? ["rolname", "rolpassword"]
        : [ColumnName];

    /// <summary>Name of the only column.</summary>
    private string ColumnName { get; init; } = "value";

    /// <summary>Number of parameters in a text: <c>$1</c> and so on.</summary>
    internal static int CountParameters(string sql)
    {
        var count = 0;
        while (sql.Contains($"${count + 1}", StringComparison.Ordinal))
            count++;
        return count;
    }

    /// <summary>Inserts the values of a Bind into the text, quoted for the pooler's set_config statements.</summary>
    internal static string SubstituteParameters(string sql, in BindMessage bind)
    {
        var (parameterNumber, needsQuotes) = (
            1,
            sql.StartsWith("SELECT pg_catalog.set_config", StringComparison.Ordinal)
        );
        foreach (var parameter in bind.Parameters)
        {
            var value = Encoding.UTF8.GetString(parameter.Bytes);
            sql = sql.Replace(
                $"${parameterNumber++}",
                needsQuotes ? Quote.Literal(value) : value,
                StringComparison.Ordinal
            );
        }

        return sql;
    }

    /// <summary>The argument at this index, or an empty string if there is none.</summary>
    internal string Argument(int index) => index < Arguments.Length ? Arguments[index] : "";

    internal int IntArgument(int index) =>
        int.TryParse(Argument(index), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? Math.Min(number, 10_000_000)
            : 0;

    /// <summary>The statements of a query string.</summary>
    internal static IReadOnlyList<ScriptedStatement> Split(string sql)
    {
        List<ScriptedStatement> statements = [];
        var start = 0;
        var isInQuotes = false;
        for (var i = 0; i <= sql.Length; i++)
        {
            if (i < sql.Length && sql[i] == '\'')
                isInQuotes = !isInQuotes;
            if (i < sql.Length && (isInQuotes || sql[i] != ';'))
                continue;
            var text = CommentRegex().Replace(sql[start..i], "").Trim();
            if (text.Length > 0)
                statements.Add(Parse(text));
            start = i + 1;
        }

        return statements;
    }

    private long MeasureRows(int countIndex)
    {
        const long rowHeaderSize = 11;
        return IntArgument(countIndex) * (rowHeaderSize + IntArgument(countIndex + 1));
    }

    private static ScriptedStatement Parse(string text)
    {
        if (SetConfigRegex().Match(text) is { Success: true } match)
            return new(text, "set_config", [UnescapeLiteral(match, 1), UnescapeLiteral(match, 3)])
            {
                ColumnName = match.Groups[5].Success ? match.Groups[5].Value : "value",
            };
        if (QuotedSetRegex().Match(text) is { Success: true } quoted)
            return quoted.Groups[1].Success
                ? new(text, "set", ["transaction"])
                : new(text, "set", [quoted.Groups[2].Value, UnescapeLiteral(quoted, 3)]);

        if (
            text.StartsWith("SET LOCAL ", StringComparison.Ordinal)
            && (
                text.EndsWith("_timeout=0", StringComparison.Ordinal)
                || text.EndsWith("'read committed'", StringComparison.Ordinal)
            )
        )
            return new(text, "set", ["transaction"]);

        if (text == FollowerGuard.Sql)
            return new(text, "guard", []);

        // The pooler asks for a default, and a scripted setting has none.
        if (text.StartsWith("SHOW \"", StringComparison.Ordinal))
            return new(text, "echo", []);
        if (SetRegex().Match(text) is { Success: true } set)
            return new(text, "set", [set.Groups[1].Value, set.Groups[2].Value]);
        if (StateProbeRegex().IsMatch(text))
            return new(text, "state", []);
        if (NotifyRegex().Match(text) is { Success: true } notify)
            return new(text, "notify", [notify.Groups[1].Value, notify.Groups[2].Value]);
        if (PgNotifyRegex().Match(text) is { Success: true } call)
            return new(text, "notify", [call.Groups[1].Value, call.Groups[2].Value]);
        var words = text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (words is ["select", "echo" or "sleep" or "rows" or "fail" or "notice" or "settings" or "write", ..])
            words = words[1..];
        return new(text, words[0].ToLowerInvariant(), [.. words.Skip(1).Select(word => word.Trim('"'))]);
    }

    private static string UnescapeLiteral(Match match, int group)
    {
        var text = match.Groups[group + 1].Value.Replace("''", "'", StringComparison.Ordinal);
        return match.Groups[group].Length == 0 ? text : text.Replace(@"\\", @"\", StringComparison.Ordinal);
    }

    [GeneratedRegex(
        @"^select pg_catalog\.set_config\((E?)'((?:[^']|'')*)',(E?)'((?:[^']|'')*)',(?:'?false'?|\$1)\)(?: AS (\w+)| IS NULL)?$",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex SetConfigRegex();

    /// <summary>A SET as the pooler writes it. A local one has no effect, like SET TRANSACTION.</summary>
    [GeneratedRegex(@"^SET (LOCAL )?""(.*?)"" TO (?:DEFAULT|(E?)'((?:[^']|'')*)')$")]
    private static partial Regex QuotedSetRegex();

    /// <summary>The pooler's query for a session's remaining state.</summary>
    [GeneratedRegex(@"^SELECT ('[spltc]'|CASE WHEN pg_catalog\.bool_or)")]
    private static partial Regex StateProbeRegex();

    [GeneratedRegex(@"/\*.*?\*/")]
    private static partial Regex CommentRegex();

    [GeneratedRegex(@"^notify\s+""?(\w+)""?\s*(?:,\s*'([^']*)')?$", RegexOptions.IgnoreCase)]
    private static partial Regex NotifyRegex();

    [GeneratedRegex(@"^SELECT pg_catalog\.pg_notify\('(\w+)','(\w+)'\)$")]
    private static partial Regex PgNotifyRegex();

    [GeneratedRegex(@"^set\s+([\w.]+)\s*(?:to|=)\s*'?([^']*)'?$", RegexOptions.IgnoreCase)]
    private static partial Regex SetRegex();
}
