using System.Text;

namespace Dcp.Server.Sql;

/// <summary>
/// Reads CREATE and ALTER: the objects that a statement touches, and the effects that it may give them. A statement
/// that names nothing with an effect cannot give one to anything.
/// </summary>
internal static class SchemaReader
{
    /// <summary>The effects that a definition passes on as they are. All others make it unknown.</summary>
    private const StateEffects Special =
        StateEffects.Lasts | StateEffects.Keeps | StateEffects.HiddenName | StateEffects.Rescopes;

    internal const string MayBeTemporary = "creates an object that may be temporary";

    private enum ObjectKind : byte
    {
        /// <summary>An object that runs no code, such as a role or a schema.</summary>
        Other,

        /// <summary>A table or a view, or something that belongs to one.</summary>
        Table,
        Function,

        /// <summary>
        /// An object whose code runs without its name: an operator, a cast, a domain, an event trigger.
        /// </summary>
        Nameless,
        Extension,
    }

    /// <summary>Reads a statement from its first word on.</summary>
    internal static void Read(ref SqlReader reader, ref FactsBuilder facts)
    {
        var creates = reader.Is("create"u8);
        reader.Read();
        if (reader.Skip("or"u8))
            reader.Read();

        // ALTER can move an object out of the temporary schema.
        var isTemporary = creates && ReadPersistence(ref reader, ref facts);
        facts.Add(creates ? StateEffects.None : StateEffects.Ends, null);
        facts.Use(NameKey.SchemaChange);
        var kind = KindOf(reader);
        var outer = facts.Defined;
        facts.Defined = facts.HasDefined ? StateEffects.Unknown : StateEffects.None;
        var targets = ReadTargets(ref reader, ref facts, kind, out var isInTemp);
        var defined = facts.Defined!.Value | (kind == ObjectKind.Extension ? StateEffects.Unknown : StateEffects.None);
        (facts.Defined, facts.IsInQuery) = (outer, false);

        // These count now, because CREATE TABLE AS runs its query.
        const StateEffects atOnce = StateEffects.Executes | StateEffects.Recalls | StateEffects.Lists;
        facts.Add((defined & atOnce) | (isInTemp ? StateEffects.Temporary : StateEffects.None), "creates an object");

        // The first schema of a search_path may be the temporary one.
        if (creates && kind != ObjectKind.Other && !isTemporary)
            facts.Add(StateEffects.Temporary, MayBeTemporary, isIndirect: true);

        var own = isInTemp ? StateEffects.Temporary : StateEffects.None;
        var effects = defined & Special;
        if ((defined & ~(StateEffects.Rescopes | StateEffects.Ends | atOnce | own)) != 0)
            effects |= StateEffects.Unknown;

        facts.HasDefined |= (effects & StateEffects.Unknown) != 0;
        facts.Add(effects & ~(StateEffects.Keeps | StateEffects.HiddenName), "defines code with side effects", true);

        // Later texts must learn of the effects of a temporary object too.
        if ((isTemporary || isInTemp) && effects == StateEffects.None)
            return;

        var isForAll = kind is ObjectKind.Nameless or ObjectKind.Extension || targets.Contains(NameKey.AnyTable);
        facts.Change(
            new SchemaChange(isForAll ? [NameKey.Everything] : [.. targets], effects, kind == ObjectKind.Function)
        );
    }

    /// <summary>Reads and notes the words that make a new object temporary. True if they are there.</summary>
    internal static bool ReadPersistence(ref SqlReader reader, ref FactsBuilder facts)
    {
        _ = reader.Skip("global"u8) || reader.Skip("local"u8);
        var isTemporary = reader.Skip("temp"u8) || reader.Skip("temporary"u8);
        if (isTemporary)
            facts.Add(StateEffects.Temporary, "creates a temporary object");

        return isTemporary;
    }

    /// <summary>The present token names this language, as a word or as a string.</summary>
    internal static bool IsLanguage(scoped in SqlReader reader, ReadOnlySpan<byte> language) =>
        Ascii.EqualsIgnoreCase(reader.Token, language);

    private static ObjectKind KindOf(scoped in SqlReader reader) =>
        StatementReader.WordOf(reader, stackalloc char[16]) switch
        {
            "function" or "procedure" or "routine" or "aggregate" => ObjectKind.Function,
            "operator" or "cast" or "domain" or "event" or "transform" => ObjectKind.Nameless,
            "extension" => ObjectKind.Extension,
            "role" or "user" or "group" or "database" or "system" or "tablespace" or "default" => ObjectKind.Other,
            _ => ObjectKind.Table,
        };

    /// <summary>Reads the rest of the statement. Returns the keys of the names that it may define or change.</summary>
    /// <param name="isInTemp">The first of them is in the schema pg_temp.</param>
    private static HashSet<ulong> ReadTargets(
        ref SqlReader reader,
        ref FactsBuilder facts,
        ObjectKind kind,
        out bool isInTemp
    )
    {
        HashSet<ulong> targets = [];
        isInTemp = false;
        if (kind == ObjectKind.Other)
            return targets;

        var start = reader;
        NameReader names = new(NamePlace.Writes, ref facts);
        var (depth, isTarget, isAtomic, isQuery) = (0, false, false, false);
        for (; reader.Kind != SqlTokenKind.End; reader.Read())
        {
            // Rules and functions in SQL have statements within them.
            if (reader.IsEnd && depth <= 0 && !isAtomic)
                break;

            depth += reader.Nesting;
            if (isAtomic)
                isAtomic = !((reader.IsEnd || reader.Is("atomic"u8)) && reader.IsBefore("end"u8));
            else if (kind == ObjectKind.Function && depth == 0)
                isAtomic = reader.Is("begin"u8) && reader.IsBefore("atomic"u8);

            if (isQuery && reader.Is("execute"u8))
            {
                StatementReader.Execute(ref reader, ref facts);
                break;
            }

            facts.IsInQuery |= isQuery && kind == ObjectKind.Table && StatementReader.IsQuery(reader);
            isQuery = depth == 0 && reader.Is("as"u8);
            isInTemp |= isTarget && targets.Count == 0 && reader.Names("pg_temp"u8);
            if (reader.Kind == SqlTokenKind.EscapedWord)
                targets.Add(NameKey.AnyTable);

            if (isTarget && reader.IsName && reader.Peek != '.' && !IsFiller(reader))
            {
                targets.Add(facts.Depth > 0 && Skeleton.IsHole(reader) ? NameKey.AnyTable : NameKey.Of(reader.Token));
                isTarget = false;
            }

            names.See(reader, ref facts);

            // Aggregates, operators and ALTER FUNCTION name a function without parentheses.
            if (reader.IsName && kind is ObjectKind.Function or ObjectKind.Nameless)
                facts.Use(NameKey.Of(reader.Token));

            isTarget =
                LeadsToTarget(reader, targets.Count == 0)
                || (isTarget && (reader.IsName || reader.IsSymbol('.') || reader.IsSymbol('(')));
        }

        if (kind == ObjectKind.Function)
            ReadBody(start, ref facts);

        return targets;
    }

    private static bool IsFiller(scoped in SqlReader reader) =>
        reader.Is("if"u8) || reader.Is("not"u8) || reader.Is("exists"u8) || reader.Is("only"u8) || reader.Is("of"u8);

    /// <summary>The next name may gain effects: the object itself, its table, its new name, or a parent.</summary>
    private static bool LeadsToTarget(scoped in SqlReader reader, bool isFirst) =>
        StatementReader.WordOf(reader, stackalloc char[16]) switch
        {
            "function" or "procedure" or "routine" or "aggregate" or "on" => isFirst,
            "table" or "view" or "to" or "partition" or "inherit" or "inherits" or "references" => true,
            _ => false,
        };

    /// <summary>Reads the code of a function, if the statement has any.</summary>
    private static void ReadBody(SqlReader reader, ref FactsBuilder facts)
    {
        SqlReader body = default;
        var (isSql, isPlpgsql, isDeclaredHarmless) = (false, false, false);
        for (; !reader.IsEnd; reader.Read())
        {
            isDeclaredHarmless |= reader.Is("immutable"u8) || reader.Is("stable"u8);
            var next = reader;
            if (reader.Is("language"u8) && next.Read())
                (isSql, isPlpgsql) = (IsLanguage(next, "sql"u8), IsLanguage(next, "plpgsql"u8));
            else if (reader.Is("as"u8) && next.Read() && (next.IsText || next.Kind == SqlTokenKind.Parameter))
                body = next;
        }

        if (body.Kind == SqlTokenKind.End)
            return;

        if ((isSql || isPlpgsql) && body.TryGetText(out var code))
            facts.ReadCode(code, isSql ? null : RoutineArguments.None);
        else if (isSql || isPlpgsql || !isDeclaredHarmless)
            facts.Add(StateEffects.Unknown, "defines a function that dcp cannot analyze");
    }
}
