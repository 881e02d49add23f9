using System.Text;
using Dcp.Terminal;
using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.Workloads.Script;

/// <summary>
/// Reads a SQL command up to its semicolon and replaces each :variable with a parameter. Quoted text and comments are
/// left unchanged (https://www.postgresql.org/docs/current/sql-syntax-lexical.html).
/// </summary>
internal sealed class SqlReader(ScriptText script)
{
    private readonly StringBuilder _sql = new();
    private readonly List<string> _variables = [];

    /// <summary>Reads the command at the current position.</summary>
    /// <exception cref="BadInputException">The command is unterminated or uses unsupported syntax.</exception>
    public ScriptCommand.Sql Read()
    {
        var line = script.Line;
        var depth = 0;
        while (!script.IsAtEnd && (script.Current != ';' || depth > 0) && script.Current != '\\')
        {
            depth += script.Current switch
            {
                '(' => 1,
                ')' => -1,
                _ => 0,
            };
            ReadNext();
        }

        var (prefix, takesAnyRows) = ((string?)null, false);
        if (script.Current == '\\')
            (prefix, takesAnyRows) = ReadGset(line);
        else
            script.At++;

        var sql = _sql.ToString().Trim();
        Func<NpgsqlParameter>[] parameters = [.. _variables.Select(_ => (Func<NpgsqlParameter>)Statement.Untyped)];
        Statement statement = new(sql, parameters) { HasTextResults = true };
        return new ScriptCommand.Sql(line, statement, _variables, prefix, Classify(sql, line), takesAnyRows);
    }

    private void ReadNext()
    {
        var start = script.At;
        switch (script.Current)
        {
            case '\'':
                var hasEscapes =
                    start > 0
                    && script.Text[start - 1] is 'e' or 'E'
                    && (start == 1 || !IsIdentifier(script.Text[start - 2]));
                SkipQuoted('\'', hasEscapes);
                break;
            case '"':
                SkipQuoted('"', hasEscapes: false);
                break;
            case '$':
                SkipDollar();
                break;
            case ':':
                ReadColon();
                return;
            default:
                if (!script.SkipComment())
                    script.At++;
                break;
        }

        _sql.Append(script.Text, start, script.At - start);
    }

    private void ReadColon()
    {
        // A cast or named-argument notation.
        if (script.Next is ':' or '=')
        {
            _sql.Append(script.Text, script.At, 2);
            script.At += 2;
            return;
        }

        var name = VariableName.ReadAt(script.Text, script.At + 1);
        script.At += 1 + name.Length;
        if (name.Length == 0)
        {
            _sql.Append(':');
            return;
        }

        _variables.Add(name);
        _sql.Append('$').Append(_variables.Count);
    }

    private void SkipQuoted(char quote, bool hasEscapes)
    {
        var line = script.Line;
        for (script.At++; ; script.At++)
        {
            if (script.IsAtEnd)
                throw script.Error(line, $"unterminated quote {quote}");

            // A quote is escaped by doubling it or, in an E string, by a backslash.
            var isPair = (hasEscapes && script.Current == '\\') || (script.Current == quote && script.Next == quote);
            if (isPair)
                script.At++;
            else if (script.Current == quote)
                break;
        }

        script.At++;
    }

    private void SkipDollar()
    {
        var isInIdentifier = script.At > 0 && IsIdentifier(script.Text[script.At - 1]);
        if (isInIdentifier)
        {
            script.At++;
            return;
        }

        if (char.IsAsciiDigit(script.Next))
            throw script.Error(script.Line, $"${script.Next} is not allowed in a script; use a :variable");
        var tag = VariableName.ReadAt(script.Text, script.At + 1);
        var afterTag = script.At + 1 + tag.Length;
        if (afterTag >= script.Text.Length || script.Text[afterTag] != '$')
        {
            script.At++;
            return;
        }

        var delimiter = $"${tag}$";
        var end = script.Text.IndexOf(delimiter, afterTag + 1, StringComparison.Ordinal);
        if (end < 0)
            throw script.Error(script.Line, $"unterminated quote {delimiter}");
        script.At = end + delimiter.Length;
    }

    private (string Prefix, bool TakesAnyRows) ReadGset(int line)
    {
        var at = script.Line;
        if (script.Next == ';')
            throw script.Error(at, "\\; is not allowed: each command is sent separately and ends with ;");
        var meta = script.ReadLine();
        var words = meta.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        if (words[0] is not ("\\gset" or "\\aset"))
            throw script.Error(
                at,
                $"{words[0]} is inside the SQL command that began on line {line}; "
                    + "end that command with a semicolon, \\gset or \\aset"
            );
        if (words.Length > 2 || (words.Length == 2 && !VariableName.IsValid(words[1])))
            throw script.Error(at, $"{meta} is not allowed; expected {words[0]} or {words[0]} prefix");
        return (words.Length == 2 ? words[1] : "", words[0] == "\\aset");
    }

    private TransactionBoundary Classify(string sql, int line)
    {
        string[] words = [.. FirstWords(sql).Select(w => w.ToUpperInvariant())];
        switch (words[0])
        {
            case "BEGIN" or "START":
                return TransactionBoundary.Begins;
            case "COMMIT" or "END" or "ROLLBACK" or "ABORT":
                if (words.Contains("CHAIN") && !words.Contains("NO"))
                    throw script.Error(line, "AND CHAIN is not allowed: the next transaction needs its own BEGIN");
                return words.Contains("TO") || words.Contains("PREPARED")
                    ? TransactionBoundary.None
                    : TransactionBoundary.Ends;
            case "COPY":
                throw script.Error(line, "COPY is not allowed in a script; use INSERT");
            default:
                return TransactionBoundary.None;
        }
    }

    /// <summary>The first few words, or a single empty string if there are none.</summary>
    private static string[] FirstWords(string sql)
    {
        ScriptText text = new("", sql);
        List<string> words = [];
        while (words.Count < 5)
        {
            text.SkipBlanks();
            var word = VariableName.ReadAt(sql, text.At);
            if (word.Length == 0)
                break;
            words.Add(word);
            text.At += word.Length;
        }

        return words.Count == 0 ? [""] : [.. words];
    }

    private static bool IsIdentifier(char c) => char.IsAsciiLetterOrDigit(c) || c is '_' or '$' || c > 127;
}
