using System.Globalization;
using Dcp.Terminal;

namespace Dcp.Workload.Workloads.Script;

/// <summary>
/// Parses a pgbench script (https://www.postgresql.org/docs/current/pgbench.html): SQL commands that end with a
/// semicolon, and meta-commands that run from a backslash to the end of the line.
/// </summary>
internal sealed class ScriptParser
{
    private const string SyntaxHint =
        "use \\set, \\sleep, \\gset, \\aset, \\if, \\elif, \\else, \\endif, "
        + "\\startpipeline, \\syncpipeline or \\endpipeline";

    private const string EndPipeline = "\\endpipeline";
    private const int MaxDepth = 100;

    private readonly ScriptText _text;
    private int _depth;
    private bool _isInPipeline;

    private ScriptParser(string file, string text) => _text = new ScriptText(file, text);

    /// <param name="file">Name for error messages.</param>
    /// <exception cref="BadInputException">
    /// The script has a syntax error. The message includes the file, the line and the expected syntax.
    /// </exception>
    public static IReadOnlyList<ScriptCommand> Parse(string file, string text)
    {
        if (text.IndexOf('\0', StringComparison.Ordinal) is >= 0 and var zero)
            throw ScriptText.CreateError(
                file,
                1 + text.AsSpan(0, zero).Count('\n'),
                "SQL cannot contain a zero byte; save the file as UTF-8"
            );
        ScriptParser parser = new(file, text);
        var (commands, blockEnd) = parser.ReadBlock();
        if (blockEnd is not null)
            throw parser._text.CreateError(
                blockEnd.Line,
                $"{blockEnd.Keyword} without {blockEnd.OpeningCommand} before it"
            );
        if (!commands.SelectMany(command => command.Flatten()).Any(command => command is ScriptCommand.Sql))
            throw ScriptText.CreateError(file, 1, "the script contains no SQL command");
        if (parser.CheckTransactions(commands, null) is int line)
            throw parser._text.CreateError(
                line,
                "the transaction that begins here is still open at the end of the script; add END, COMMIT or ROLLBACK"
            );
        return commands;
    }

    /// <summary>Reads to the end of the script, or of a pipeline or <c>\if</c> branch.</summary>
    private (List<ScriptCommand> Commands, BlockEnd? End) ReadBlock()
    {
        List<ScriptCommand> commands = [];
        while (true)
        {
            _text.SkipWhitespace();
            if (_text.IsAtEnd)
                return (commands, null);
            if (_text.Current == ';')
            {
                _text.Position++;
                continue;
            }

            if (_text.Current != '\\')
            {
                commands.Add(new ScriptSqlReader(_text).Read());
                continue;
            }

            var line = _text.Line;
            var metaCommand = _text.ReadLine();
            var keyword = metaCommand.Split((char[]?)null, 2)[0];
            if (keyword is "\\elif" or "\\else" or "\\endif" or EndPipeline)
                return (commands, new BlockEnd(line, keyword, metaCommand[keyword.Length..].Trim()));
            commands.Add(
                keyword switch
                {
                    "\\if" => ReadIf(line, metaCommand[keyword.Length..]),
                    "\\startpipeline" => ReadPipeline(line),
                    _ => ReadMetaCommand(line, metaCommand),
                }
            );
        }
    }

    private ScriptCommand.Pipeline ReadPipeline(int line)
    {
        _isInPipeline = true;
        var (commands, end) = ReadBlock();
        _isInPipeline = false;
        if (end is not { Keyword: EndPipeline })
            throw _text.CreateError(line, $"\\startpipeline without a matching {EndPipeline}");
        var disallowedCommand = commands.Find(command =>
            command is not (ScriptCommand.Set or ScriptCommand.Sync or ScriptCommand.Sql { VariablePrefix: null })
        );
        if (disallowedCommand is not null)
            throw _text.CreateError(
                disallowedCommand.Line,
                "only SQL commands, \\set and \\syncpipeline are allowed in a pipeline, which cannot wait for results"
            );
        return commands.Any(command => command is ScriptCommand.Sql)
            ? new ScriptCommand.Pipeline(line, commands)
            : throw _text.CreateError(line, "the pipeline contains no SQL command");
    }

    private ScriptCommand.If ReadIf(int line, string condition)
    {
        if (++_depth > MaxDepth)
            throw _text.CreateError(line, $"\\if is nested more than {MaxDepth} levels deep");
        List<ScriptCommand.Branch> branches = [];
        var (branchLine, text, isElse) = (line, condition, false);
        while (true)
        {
            var (expression, variables) = isElse ? (AlwaysTrue, []) : ReadCondition(branchLine, text);
            var (commands, end) = ReadBlock();
            branches.Add(new ScriptCommand.Branch(expression, variables, [.. commands]));
            if (end is null)
                throw _text.CreateError(line, "\\if without a matching \\endif");
            if (end.Keyword == EndPipeline)
                throw _text.CreateError(end.Line, $"{EndPipeline} without {end.OpeningCommand} before it");
            if (end.Keyword != "\\elif" && end.Argument.Length > 0)
                throw _text.CreateError(end.Line, $"unexpected argument after {end.Keyword}");
            if (end.Keyword == "\\endif")
                break;
            if (isElse)
                throw _text.CreateError(end.Line, $"{end.Keyword} cannot follow \\else; expected \\endif");
            (branchLine, text, isElse) = (end.Line, end.Argument, end.Keyword == "\\else");
        }

        _depth--;
        if (!isElse)
            branches.Add(new ScriptCommand.Branch(AlwaysTrue, [], []));
        return new ScriptCommand.If(line, branches);
    }

    private static Expression AlwaysTrue { get; } = new Expression.Constant(new ScriptValue(true));

    private (Expression Expression, IReadOnlyList<string> Variables) ReadCondition(int line, string text)
    {
        if (text.Trim().Length == 0)
            throw _text.CreateError(line, "expected a condition, as in \\if :balance > 0");
        try
        {
            return ExpressionParser.Parse(text);
        }
        catch (ScriptException e)
        {
            throw _text.CreateError(line, e.Message);
        }
    }

    private ScriptCommand ReadMetaCommand(int line, string metaCommand)
    {
        var words = metaCommand.Split((char[]?)null, 3, StringSplitOptions.RemoveEmptyEntries);
        try
        {
            switch (words[0])
            {
                case "\\set":
                    return ReadSet(line, words);
                case "\\sleep":
                    return ReadSleep(line, words);
                case "\\syncpipeline":
                    return _isInPipeline
                        ? new ScriptCommand.Sync(line)
                        : throw _text.CreateError(line, "\\syncpipeline without a \\startpipeline before it");
                case "\\gset" or "\\aset":
                    throw _text.CreateError(line, $"{words[0]} must follow a SQL command, in place of its semicolon");
                default:
                    throw _text.CreateError(line, $"{words[0]} is not supported; {SyntaxHint}");
            }
        }
        catch (ScriptException e)
        {
            throw _text.CreateError(line, e.Message);
        }
    }

    private static ScriptCommand.Set ReadSet(int line, string[] words)
    {
        if (words.Length < 3)
            throw new ScriptException("\\set needs a name and an expression");
        if (!VariableName.IsValid(words[1]))
            throw new ScriptException(
                $"invalid variable name '{words[1]}'; use letters, digits and _, and do not start with a digit"
            );
        var (expression, variables) = ExpressionParser.Parse(words[2]);
        return new ScriptCommand.Set(line, words[1], expression, variables);
    }

    private static ScriptCommand.Sleep ReadSleep(int line, string[] words)
    {
        if (words.Length < 2)
            throw new ScriptException("\\sleep needs a number or a :variable, optionally followed by us, ms or s");

        // As in pgbench, the unit may directly follow the number.
        var amount = words[1];
        var unit = words.Length > 2 ? words[2] : "";
        if (unit.Length == 0 && char.IsAsciiDigit(amount[0]))
        {
            var digits = amount.TrimEnd('u', 'm', 's');
            (amount, unit) = (digits, amount[digits.Length..]);
        }

        var unitDuration = unit switch
        {
            "" or "s" => TimeSpan.FromSeconds(1),
            "ms" => TimeSpan.FromMilliseconds(1),
            "us" => TimeSpan.FromMicroseconds(1),
            _ => throw new ScriptException($"invalid time unit '{unit}'; expected us, ms or s"),
        };
        if (amount[0] == ':' && VariableName.IsValid(amount[1..]))
            return new ScriptCommand.Sleep(line, null, amount[1..], unitDuration);
        return double.TryParse(amount, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
            ? new ScriptCommand.Sleep(line, number, null, unitDuration)
            : throw new ScriptException($"invalid sleep time '{amount}'; expected a number or a :variable");
    }

    /// <summary>Checks that every path through the script ends each transaction that it begins.</summary>
    /// <param name="openedAtLine">The line where the open transaction began; null if none is open.</param>
    /// <returns>The line of the transaction that is open after these commands; null if none is.</returns>
    private int? CheckTransactions(IReadOnlyList<ScriptCommand> commands, int? openedAtLine)
    {
        foreach (var command in commands)
        {
            if (command is ScriptCommand.If ifCommand)
            {
                int?[] openLines =
                [
                    .. ifCommand.Branches.Select(branch => CheckTransactions(branch.Commands, openedAtLine)),
                ];
                if (openLines.Any(end => end is null) && openLines.Any(end => end is not null))
                    throw _text.CreateError(
                        command.Line,
                        "one branch of this \\if leaves a transaction open and another does not"
                    );
                openedAtLine = openLines[0];
            }
            else if (command is ScriptCommand.Pipeline pipeline)
                openedAtLine = CheckTransactions(pipeline.Commands, openedAtLine);
            else if (command is ScriptCommand.Sql sql)
                openedAtLine = CheckTransactionBoundary(sql, openedAtLine);
        }

        return openedAtLine;
    }

    private int? CheckTransactionBoundary(ScriptCommand.Sql sql, int? openedAtLine) =>
        (sql.Boundary, openedAtLine) switch
        {
            (TransactionBoundary.Begins, int line) => throw _text.CreateError(
                sql.Line,
                $"the transaction that began on line {line} is still open"
            ),
            (TransactionBoundary.Begins, null) => sql.Line,
            (TransactionBoundary.Ends, null) => throw _text.CreateError(
                sql.Line,
                "there is no transaction in progress to end here"
            ),
            (TransactionBoundary.Ends, _) => null,
            _ => openedAtLine,
        };

    /// <summary>The meta-command that closes a branch or pipeline.</summary>
    /// <param name="Argument">The text after the command, such as a condition.</param>
    private sealed record BlockEnd(int Line, string Keyword, string Argument)
    {
        /// <summary>The command that must come before it.</summary>
        public string OpeningCommand => Keyword == EndPipeline ? "a \\startpipeline" : "an \\if";
    }
}
