namespace Dcp.Server.Sql;

/// <summary>The arguments of a routine in PL/pgSQL.</summary>
/// <param name="Names">All arguments that have a name.</param>
/// <param name="SafeNames">Those whose type cannot hold SQL: numbers and names of tables.</param>
internal sealed record RoutineArguments(string[] Names, string[] SafeNames)
{
    internal static RoutineArguments None { get; } = new([], []);
}

/// <summary>The variables of a routine in PL/pgSQL, as far as they can become part of dynamic SQL.</summary>
internal sealed class RoutineVariables
{
    private readonly Dictionary<string, Variable> _byName = [];

    /// <summary>The bytes that all templates of the routine may still read, since each may read any variable.</summary>
    internal long RemainingBytes { get; set; }

    internal Variable? this[string name] => _byName.GetValueOrDefault(name);

    internal static RoutineVariables Collect(ReadOnlySpan<byte> body, RoutineArguments arguments, LexerRules rules)
    {
        RoutineVariables variables = new() { RemainingBytes = 32L * body.Length };
        foreach (var name in (string[])["tg_table_name", "tg_table_schema", "tg_relname", "tg_relid", "tg_op"])
            variables.Declare(name, hasSafeType: true);

        foreach (var name in arguments.Names)
            variables.Declare(name, arguments.SafeNames.Contains(name)).HasUnknownValue = true;

        SqlLexer lexer = new(body, rules);
        var isInDeclare = false;
        lexer.Read();
        while (RoutineReader.SkipBlockSyntax(ref lexer, ref isInDeclare))
        {
            var startLexer = lexer;
            RoutineReader.SkipRest(ref lexer, isInDeclare ? NameContext.Routine : RoutineReader.GetContext(lexer));
            if (isInDeclare)
                variables.ReadDeclaration(startLexer);
            else
                variables.ReadStatement(startLexer, lexer.TokenStart);
        }

        return variables;
    }

    private Variable Declare(string name, bool hasSafeType)
    {
        // An inner block may use the name again. Then either may be meant.
        if (_byName.TryGetValue(name, out var existing))
            existing.HasSafeType &= hasSafeType;

        return existing ?? (_byName[name] = new Variable { HasSafeType = hasSafeType });
    }

    private void ReadDeclaration(SqlLexer lexer)
    {
        var name = lexer.Name;
        lexer.Read();
        lexer.Skip("constant"u8);
        var hasSafeType =
            StatementReader.GetLowerWord(lexer, stackalloc char[8])
                is "int"
                    or "int2"
                    or "int4"
                    or "int8"
                    or "integer"
                    or "smallint"
                    or "bigint"
                    or "numeric"
                    or "boolean"
                    or "oid"
                    or "regclass"
            && lexer.NextByte is not ((byte)'%' or (byte)'.');
        var variable = Declare(name, hasSafeType);
        if (lexer.Is("alias"u8))
        {
            variable.HasUnknownValue = true;
            MarkUnknownTargets(lexer, int.MaxValue, isTarget: true);
        }

        while (!lexer.IsStatementEnd && !lexer.IsSymbol('=') && !lexer.Is("default"u8))
            lexer.Read();

        if (!lexer.IsStatementEnd)
            variable.AssignmentStarts.Add(lexer.TokenEnd);
    }

    private void ReadStatement(SqlLexer lexer, int end)
    {
        var next = lexer;
        next.Read();
        next.Skip(':');
        if (lexer.IsName && next.IsSymbol('='))
        {
            this[lexer.Name]?.AssignmentStarts.Add(next.TokenEnd);
            return;
        }

        // A label or a subscript may stand in the target of an assignment.
        var isTarget =
            RoutineReader.IsAssignment(lexer)
            || StatementReader.GetLowerWord(lexer, stackalloc char[8]) is "for" or "foreach" or "call" or "get";
        MarkUnknownTargets(lexer, end, isTarget);
    }

    /// <summary>Finds the variables that get a value which the text does not show, as after INTO.</summary>
    private void MarkUnknownTargets(SqlLexer lexer, int end, bool isTarget)
    {
        var isLoop = lexer.Is("for"u8) || lexer.Is("foreach"u8);
        for (; !lexer.IsStatementEnd && lexer.TokenStart < end; lexer.Read())
        {
            if (isTarget && lexer.IsName && this[lexer.Name] is { } variable)
                variable.HasUnknownValue = true;

            isTarget =
                lexer.Is("into"u8)
                || (isTarget && !lexer.Is("from"u8) && !lexer.Is("using"u8) && !(isLoop && lexer.Is("in"u8)));
        }
    }

    /// <summary>A variable and the values that it gets.</summary>
    internal sealed class Variable
    {
        /// <summary>The value is a number or the name of a table.</summary>
        internal bool HasSafeType { get; set; }

        /// <summary>The variable may have a value that the routine's text does not show.</summary>
        internal bool HasUnknownValue { get; set; }

        /// <summary>The positions of the expressions that are assigned to it.</summary>
        internal List<int> AssignmentStarts { get; } = [];
    }
}
