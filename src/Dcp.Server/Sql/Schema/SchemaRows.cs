using System.Globalization;
using System.Text;

namespace Dcp.Server.Sql;

/// <summary>
/// The catalogue of one database as rows of <see cref="SchemaQuestion"/>. A function's text is read when its row
/// arrives, and is not kept. One thread at a time.
/// </summary>
internal sealed class SchemaRows
{
    /// <summary>Types that cannot hold SQL: boolean, the integers, oid, numeric and regclass.</summary>
    private static readonly string[] s_safeTypes = ["16", "20", "21", "23", "26", "1700", "2205"];

    private readonly Dictionary<char, Dictionary<long, Row>> _parts = SchemaQuestion.Parts.ToDictionary(
        part => part.Kind,
        _ => new Dictionary<long, Row>()
    );

    /// <summary>The number of rows in all parts.</summary>
    internal int Count => _parts.Values.Sum(part => part.Count);

    internal IEnumerable<Function> Functions => _parts[SchemaQuestion.Functions].Values.Cast<Function>();

    internal IEnumerable<Relation> Relations => _parts[SchemaQuestion.Relations].Values.Cast<Relation>();

    internal IEnumerable<Link> Links => _parts.Values.SelectMany(part => part.Values.OfType<Link>());

    internal int CountOf(char kind) => _parts[kind].Count;

    internal Function? FunctionOf(uint id) => (Function?)_parts[SchemaQuestion.Functions].GetValueOrDefault(id);

    internal Relation? RelationOf(uint id) => (Relation?)_parts[SchemaQuestion.Relations].GetValueOrDefault(id);

    /// <summary>Adds new rows and replaces changed ones.</summary>
    internal void Add(IEnumerable<string?[]> rows)
    {
        // Tenants often have a schema each, with the same functions, triggers and defaults.
        Dictionary<(string, string?, string?, string), (NameEffect, ulong[])> bodies = [];
        Dictionary<string, Uses> uses = [];
        foreach (var row in rows)
        {
            if (row is not [[var kind], { } id, ..] || !_parts.TryGetValue(kind, out var part))
                continue;

            Row? read = row switch
            {
                [
                    _,
                    _,
                    { } name,
                    { } volatility,
                    { } marks,
                    var used,
                    { } language,
                    var source,
                    var names,
                    var types,
                    var extension,
                ] => FunctionOf(
                    name,
                    volatility == "v",
                    marks,
                    language,
                    extension,
                    Body(language, source, names, types)
                ) with
                {
                    Runs = UsesOf(used),
                },
                [_, _, { } name, { } relationKind] => new Relation(
                    name,
                    NameKey.Of(name),
                    relationKind == "m",
                    relationKind == "S"
                ),
                [_, _, { } owner, [var role], var used] => new Link(IdOf(owner), role, UsesOf(used)),
                _ => null,
            };
            if (read is not null)
                part[long.Parse(id, CultureInfo.InvariantCulture)] = read;
        }

        Uses UsesOf(string? text) =>
            text is null ? Uses.None
            : uses.TryGetValue(text, out var known) ? known
            : uses[text] = Uses.Of(text);

        (NameEffect, ulong[])? Body(string language, string? source, string? names, string? types) =>
            language is not ("sql" or "plpgsql") ? null
            : source is null ? (new NameEffect(StateEffects.Unknown, does: "is too long to analyze"), [])
            : bodies.TryGetValue((source, names, types, language), out var known) ? known
            : bodies[(source, names, types, language)] = FactsBuilder.ReadFunction(
                Encoding.UTF8.GetBytes(source),
                language == "sql" ? null : ArgumentsOf(names, types)
            );
    }

    /// <summary>
    /// Removes the rows of these parts that are not among the rows of <see cref="SchemaQuestion.Ids"/>.
    /// </summary>
    internal void Retain(IEnumerable<SchemaQuestion.Part> parts, IReadOnlyList<string?[]> rows)
    {
        foreach (var part in parts)
        {
            HashSet<long> ids =
            [
                .. from row in rows
                where row is [[var kind], not null] && kind == part.Kind
                from id in row[1]!.Split(' ')
                select long.Parse(id, CultureInfo.InvariantCulture),
            ];
            var known = _parts[part.Kind];
            foreach (var id in known.Keys.Where(id => !ids.Contains(id)).ToArray())
                known.Remove(id);
        }
    }

    private static uint IdOf(ReadOnlySpan<char> text) => uint.TryParse(text, out var id) ? id : 0;

    private static Function FunctionOf(
        string name,
        bool isVolatile,
        string marks,
        string language,
        string? extension,
        (NameEffect Own, ulong[] Uses)? body
    )
    {
        var own = body?.Own.With(new NameEffect(StateEffects.None, BuiltIns.TraitsOf(name, isVolatile)), null)
            ?? BuiltIns.Declared(name, isVolatile, marks, extension);
        return new Function(name, NameKey.Of(name), own, body?.Uses ?? [], marks.Contains('r'), language == "c");
    }

    private static RoutineArguments ArgumentsOf(string? names, string? types)
    {
        var all = names?.Split(',') ?? [];
        var kinds = types?.Split(',') ?? [];
        return new(all, [.. all.Where((_, i) => all.Length == kinds.Length && s_safeTypes.Contains(kinds[i]))]);
    }

    internal abstract record Row;

    /// <summary>A function, a procedure or an aggregate.</summary>
    /// <param name="Own">The effect of its code, without that of the names in it.</param>
    /// <param name="Names">The keys of those names.</param>
    /// <param name="IsOfRow">It can be called like a column of a row.</param>
    internal sealed record Function(string Name, ulong Key, NameEffect Own, ulong[] Names, bool IsOfRow, bool IsInC)
        : Row
    {
        /// <summary>The objects in its parsed body and in the defaults of its arguments.</summary>
        internal Uses Runs { get; init; } = Uses.None;
    }

    /// <summary>A table, a view or a sequence.</summary>
    /// <param name="IsOfHost">A sequence or an unlogged table, whose rows a standby does not have.</param>
    internal sealed record Relation(string Name, ulong Key, bool IsMaterialized, bool IsOfHost) : Row;

    /// <summary>Something that runs when its owner is used, such as a trigger.</summary>
    /// <param name="Role">
    /// <c>w</c>: when the relation is written to. <c>u</c>: when it is used at all. <c>v</c>: the same, and writing
    /// reaches the relations in it. <c>c</c>: when the aggregate is called. Without an owner, <c>e</c> and <c>o</c>: in
    /// any statement, by a domain or by an operator or cast. <c>d</c>: when the schema changes.
    /// </param>
    internal sealed record Link(uint Owner, char Role, Uses Runs) : Row;

    /// <summary>The ids of the functions and relations in an expression.</summary>
    internal sealed record Uses(uint[] Functions, uint[] Relations)
    {
        internal static Uses None { get; } = new([], []);

        internal static Uses Of(string text)
        {
            var ids = text.Split(' ', StringSplitOptions.RemoveEmptyEntries).Distinct().ToLookup(id => id[0] == 'r');
            return new([.. ids[false].Select(id => IdOf(id))], [.. ids[true].Select(id => IdOf(id.AsSpan(1)))]);
        }
    }
}
