namespace Dcp.Server.Sql;

/// <summary>
/// Reads PL/pgSQL: finds where its statements begin, and passes each on as SQL. Conditions and exceptions are not
/// followed, so everything in a routine may run.
/// </summary>
internal static class RoutineReader
{
    internal static void Read(ReadOnlySpan<byte> body, RoutineArguments arguments, ref FactsBuilder facts)
    {
        SqlReader reader = new(body, facts.Rules);
        Variables? variables = null;
        var declares = false;
        reader.Read();
        while (SkipStructure(ref reader, ref declares))
        {
            var place = declares ? NamePlace.Routine : PlaceOf(reader);
            if (declares || place != NamePlace.Routine || IsAssignment(reader) || reader.Is("execute"u8))
                NameReader.Read(ref reader, ref facts, place);
            else if (!reader.Is("close"u8))
                StatementReader.Read(ref reader, ref facts, place);

            while (reader.Skip("execute"u8))
            {
                variables ??= Variables.Of(body, arguments, facts.Rules);
                if (Skeleton.Of(body, reader.Start, variables, facts.Rules) is { } sql)
                    facts.ReadCode(sql, null);
                else
                    facts.Add(StateEffects.Unknown, Skeleton.Why);

                NameReader.Read(ref reader, ref facts, place);
            }

            SkipRest(ref reader, place);
        }
    }

    /// <summary>Moves to the beginning of the next statement or declaration. False at the end.</summary>
    /// <param name="declares">The reader is between DECLARE and BEGIN.</param>
    internal static bool SkipStructure(ref SqlReader reader, ref bool declares)
    {
        while (true)
        {
            // A label, or an option for the compiler.
            var tokens =
                reader.IsSymbol('<') ? 5
                : reader.IsSymbol('#') ? 3
                : reader.Kind == SqlTokenKind.Semicolon || IsStructure(reader) ? 1
                : 0;
            if (tokens == 0)
                return reader.Kind != SqlTokenKind.End;

            declares = reader.Is("declare"u8) || (declares && !reader.Is("begin"u8));
            while (tokens-- > 0)
                reader.Read();
        }
    }

    /// <summary>Tells whether a statement has a head, after which others follow before its semicolon.</summary>
    internal static NamePlace PlaceOf(scoped in SqlReader reader) =>
        StatementReader.WordOf(reader, stackalloc char[8]) switch
        {
            "if" or "case" or "when" => NamePlace.Routine | NamePlace.Condition,
            "elsif" or "elseif" when reader.Peek is not ((byte)':' or (byte)'=') => NamePlace.Routine
                | NamePlace.Condition,
            "while" or "for" or "foreach" => NamePlace.Routine | NamePlace.Loop,
            _ => NamePlace.Routine,
        };

    /// <summary>The present token is the THEN of a condition, or the LOOP of a loop.</summary>
    internal static bool EndsHead(scoped in SqlReader reader, NamePlace place) =>
        (place & NamePlace.Condition) != 0 ? reader.Is("then"u8) : (place & NamePlace.Loop) != 0 && reader.Is("loop"u8);

    internal static bool IsAssignment(scoped in SqlReader reader) =>
        reader.IsName && reader.Peek is (byte)':' or (byte)'=' or (byte)'[' or (byte)'.';

    /// <summary>Moves to the end of a statement, or to the end of its head.</summary>
    internal static void SkipRest(ref SqlReader reader, NamePlace place)
    {
        for (var depth = 0; !reader.IsEnd && (depth > 0 || !EndsHead(reader, place)); reader.Read())
            depth += reader.Nesting;
    }

    private static bool IsStructure(scoped in SqlReader reader) =>
        StatementReader.WordOf(reader, stackalloc char[12])
            is "declare"
                or "begin"
                or "then"
                or "else"
                or "loop"
                or "exception"
        && !IsAssignment(reader);
}
