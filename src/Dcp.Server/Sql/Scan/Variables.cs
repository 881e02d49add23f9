namespace Dcp.Server.Sql;

/// <summary>The arguments of a routine in PL/pgSQL.</summary>
/// <param name="Names">All arguments that have a name.</param>
/// <param name="Safe">Those whose type cannot hold SQL: numbers and names of tables.</param>
internal sealed record RoutineArguments(string[] Names, string[] Safe)
{
    internal static RoutineArguments None { get; } = new([], []);
}

/// <summary>The variables of a routine in PL/pgSQL, as far as they can become part of dynamic SQL.</summary>
internal sealed class Variables
{
    private readonly Dictionary<string, Variable> _all = [];

    /// <summary>The bytes that all skeletons of the routine may still read, since each may read any variable.</summary>
    internal long Budget { get; set; }

    internal Variable? this[string name] => _all.GetValueOrDefault(name);

    internal static Variables Of(ReadOnlySpan<byte> body, RoutineArguments arguments, SqlRules rules)
    {
        Variables variables = new() { Budget = 32L * body.Length };
        foreach (var name in (string[])["tg_table_name", "tg_table_schema", "tg_relname", "tg_relid", "tg_op"])
            variables.Declare(name, isSafe: true);

        foreach (var name in arguments.Names)
            variables.Declare(name, arguments.Safe.Contains(name)).IsOpen = true;

        SqlReader reader = new(body, rules);
        var declares = false;
        reader.Read();
        while (RoutineReader.SkipStructure(ref reader, ref declares))
        {
            var start = reader;
            RoutineReader.SkipRest(ref reader, declares ? NamePlace.Routine : RoutineReader.PlaceOf(reader));
            if (declares)
                variables.ReadDeclaration(start);
            else
                variables.ReadStatement(start, reader.Start);
        }

        return variables;
    }

    private Variable Declare(string name, bool isSafe)
    {
        // An inner block may use the name again. Then either may be meant.
        if (_all.TryGetValue(name, out var known))
            known.IsSafe &= isSafe;

        return known ?? (_all[name] = new Variable { IsSafe = isSafe });
    }

    private void ReadDeclaration(SqlReader reader)
    {
        var name = reader.Name;
        reader.Read();
        reader.Skip("constant"u8);
        var isSafe =
            StatementReader.WordOf(reader, stackalloc char[8])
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
            && reader.Peek is not ((byte)'%' or (byte)'.');
        var variable = Declare(name, isSafe);
        if (reader.Is("alias"u8))
        {
            variable.IsOpen = true;
            ReadTargets(reader, int.MaxValue, isTarget: true);
        }

        while (!reader.IsEnd && !reader.IsSymbol('=') && !reader.Is("default"u8))
            reader.Read();

        if (!reader.IsEnd)
            variable.Values.Add(reader.Next);
    }

    private void ReadStatement(SqlReader reader, int end)
    {
        var next = reader;
        next.Read();
        next.Skip(':');
        if (reader.IsName && next.IsSymbol('='))
        {
            this[reader.Name]?.Values.Add(next.Next);
            return;
        }

        // A label or a subscript may stand in the target of an assignment.
        var isTarget =
            RoutineReader.IsAssignment(reader)
            || StatementReader.WordOf(reader, stackalloc char[8]) is "for" or "foreach" or "call" or "get";
        ReadTargets(reader, end, isTarget);
    }

    /// <summary>Finds the variables that get a value which the text does not show, as after INTO.</summary>
    private void ReadTargets(SqlReader reader, int end, bool isTarget)
    {
        var isLoop = reader.Is("for"u8) || reader.Is("foreach"u8);
        for (; !reader.IsEnd && reader.Start < end; reader.Read())
        {
            if (isTarget && reader.IsName && this[reader.Name] is { } variable)
                variable.IsOpen = true;

            isTarget =
                reader.Is("into"u8)
                || (isTarget && !reader.Is("from"u8) && !reader.Is("using"u8) && !(isLoop && reader.Is("in"u8)));
        }
    }

    /// <summary>A variable and the values that it gets.</summary>
    internal sealed class Variable
    {
        /// <summary>The value is a number or the name of a table.</summary>
        internal bool IsSafe { get; set; }

        /// <summary>The variable may have a value that the routine's text does not show.</summary>
        internal bool IsOpen { get; set; }

        /// <summary>The positions of the expressions that are assigned to it.</summary>
        internal List<int> Values { get; } = [];
    }
}
