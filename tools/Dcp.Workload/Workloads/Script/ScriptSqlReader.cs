using System.Text;
using Dcp.Terminal;
using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.Workloads.Script;

/// <summary>
/// Reads a SQL command up to its semicolon and replaces each :variable with a parameter. Quoted text and comments are
/// left unchanged (https://www.postgresql.org/docs/current/sql-syntax-lexical.html).
/// </summary>
internal sealed class ScriptSqlReader(ScriptText script)
{
    private readonly StringBuilder _sql = new();
    private readonly List<string> _variables = [];
    private readonly List<string> _quotedNames = [];

    /// <summary>Reads the command at the current position.</summary>
    /// <exception cref="BadInputException">The command is unterminated or uses unsupported syntax.</exception>
    public ScriptCommand.Sql Read()
    {
        var line = script.Line;
        var parenthesisDepth = 0;
        while (!script.IsAtEnd && (script.Current != ';' || parenthesisDepth > 0) && script.Current != '\\')
        {
            parenthesisDepth += script.Current switch
            {
                '(' => 1,
                ')' => -1,
                _ => 0,
            };
            ReadNext();
        }

        var (prefix, acceptsAnyRowCount) = ((string?)null, false);
        if (script.Current == '\\')
            (prefix, acceptsAnyRowCount) = ReadGset(line);
        else
            script.Position++;

        var sql = _sql.ToString().Trim();
        Func<NpgsqlParameter>[] parameters = [.. _variables.Select(_ => (Func<NpgsqlParameter>)Statement.Untyped)];
        Statement statement = new(sql, parameters) { HasTextResults = true };
        return new ScriptCommand.Sql(
            line,
            statement,
            [.. _variables],
            prefix,
            GetTransactionBoundary(sql, line),
            acceptsAnyRowCount
        )
        {
            QuotedNames = [.. _quotedNames],
        };
    }

    private void ReadNext()
    {
        var start = script.Position;
        switch (script.Current)
        {
            case '\'':
                var hasEscapes =
                    start > 0
                    && script.Text[start - 1] is 'e' or 'E'
                    && (start == 1 || !IsIdentifierChar(script.Text[start - 2]));
                SkipQuoted('\'', hasEscapes);
                break;
            case '"':
                SkipQuoted('"', hasEscapes: false);
                break;
            case '$':
                SkipDollarQuoted();
                break;
            case ':':
                ReadColon();
                return;
            default:
                if (!script.TrySkipComment())
                    script.Position++;
                break;
        }

        if (script.Text[start] is '\'' or '"' or '$')
            AddQuotedNames(start);
        _sql.Append(script.Text, start, script.Position - start);
    }

    private void AddQuotedNames(int quoteStart)
    {
        for (var i = quoteStart + 1; i < script.Position; i++)
        {
            if (
                script.Text[i] == ':'
                && script.Text[i - 1] != ':'
                && VariableName.ReadAt(script.Text, i + 1) is { Length: > 0 } name
            )
                _quotedNames.Add(name);
        }
    }

    private void ReadColon()
    {
        // A cast or named-argument notation.
        if (script.Next is ':' or '=')
        {
            _sql.Append(script.Text, script.Position, 2);
            script.Position += 2;
            return;
        }

        var name = VariableName.ReadAt(script.Text, script.Position + 1);
        script.Position += 1 + name.Length;
        if (name.Length == 0)
        {
            _sql.Append(':');
            return;
        }

        if (_sql.Length > 0 && IsIdentifierChar(_sql[^1]))
            throw script.CreateError(script.Line, $"variable :{name} is a parameter, so it cannot be part of a name");
        _variables.Add(name);
        _sql.Append('$').Append(_variables.Count);
    }

    private void SkipQuoted(char quote, bool hasEscapes)
    {
        var line = script.Line;
        for (script.Position++; ; script.Position++)
        {
            if (script.IsAtEnd)
                throw script.CreateError(line, $"unterminated quote {quote}");

            // A quote is escaped by doubling it or, in an E string, by a backslash.
            var isEscape = (hasEscapes && script.Current == '\\') || (script.Current == quote && script.Next == quote);
            if (isEscape)
                script.Position++;
            else if (script.Current == quote)
                break;
        }

        script.Position++;
    }

    private void SkipDollarQuoted()
    {
        var isInIdentifier = script.Position > 0 && IsIdentifierChar(script.Text[script.Position - 1]);
        if (isInIdentifier)
        {
            script.Position++;
            return;
        }

        if (char.IsAsciiDigit(script.Next))
            throw script.CreateError(script.Line, $"${script.Next} is not allowed in a script; use a :variable");
        var tag = VariableName.ReadAt(script.Text, script.Position + 1);
        var afterTag = script.Position + 1 + tag.Length;
        if (afterTag >= script.Text.Length || script.Text[afterTag] != '$')
        {
            script.Position++;
            return;
        }

        var delimiter = $"${tag}$";
        var end = script.Text.IndexOf(delimiter, afterTag + 1, StringComparison.Ordinal);
        if (end < 0)
            throw script.CreateError(script.Line, $"unterminated quote {delimiter}");
        script.Position = end + delimiter.Length;
    }

    private (string Prefix, bool AcceptsAnyRowCount) ReadGset(int line)
    {
        var metaCommandLine = script.Line;
        if (script.Next == ';')
            throw script.CreateError(
                metaCommandLine,
                "\\; is not allowed: each command is sent separately and ends with ;"
            );
        var metaCommand = script.ReadLine();
        var words = metaCommand.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        if (words[0] is not ("\\gset" or "\\aset"))
            throw script.CreateError(
                metaCommandLine,
                $"{words[0]} is inside the SQL command that began on line {line}; "
                    + "end that command with a semicolon, \\gset or \\aset"
            );
        if (words.Length > 2 || (words.Length == 2 && !VariableName.IsValid(words[1])))
            throw script.CreateError(
                metaCommandLine,
                $"{metaCommand} is not allowed; expected {words[0]} or {words[0]} prefix"
            );
        return (words.Length == 2 ? words[1] : "", words[0] == "\\aset");
    }

    private TransactionBoundary GetTransactionBoundary(string sql, int line)
    {
        string[] words = [.. FirstWords(sql).Select(w => w.ToUpperInvariant())];
        switch (words[0])
        {
            case "BEGIN" or "START":
                return TransactionBoundary.Begins;
            case "COMMIT" or "END" or "ROLLBACK" or "ABORT":
                if (words.Contains("CHAIN") && !words.Contains("NO"))
                    throw script.CreateError(
                        line,
                        "AND CHAIN is not allowed: the next transaction needs its own BEGIN"
                    );
                return words.Contains("TO") || words.Contains("PREPARED")
                    ? TransactionBoundary.None
                    : TransactionBoundary.Ends;
            case "COPY":
                throw script.CreateError(line, "COPY is not allowed in a script; use INSERT");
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
            text.SkipWhitespace();
            var word = VariableName.ReadAt(sql, text.Position);
            if (word.Length == 0)
                break;
            words.Add(word);
            text.Position += word.Length;
        }

        return words.Count == 0 ? [""] : [.. words];
    }

    private static bool IsIdentifierChar(char c) => char.IsAsciiLetterOrDigit(c) || c is '_' or '$' || c > 127;
}
