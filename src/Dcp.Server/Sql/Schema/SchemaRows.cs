using System.Globalization;
using System.Text;

namespace Dcp.Server.Sql;

/// <summary>
/// The catalog of one database as rows of <see cref="CatalogQueries"/>. A function's text is read when its row
/// arrives, and is not kept. One thread at a time.
/// </summary>
internal sealed class SchemaRows
{
    /// <summary>Types that cannot hold SQL: boolean, the integers, oid, numeric and regclass.</summary>
    private static readonly string[] s_safeTypeOids = ["16", "20", "21", "23", "26", "1700", "2205"];

    private readonly Dictionary<char, Dictionary<long, Row>> _rowsByKind = CatalogQueries.Parts.ToDictionary(
        part => part.Kind,
        _ => new Dictionary<long, Row>()
    );

    /// <summary>The number of rows in all parts.</summary>
    internal int Count => _rowsByKind.Values.Sum(part => part.Count);

    internal IEnumerable<Function> Functions => _rowsByKind[CatalogQueries.FunctionKind].Values.Cast<Function>();

    internal IEnumerable<Relation> Relations => _rowsByKind[CatalogQueries.RelationKind].Values.Cast<Relation>();

    internal IEnumerable<Link> Links => _rowsByKind.Values.SelectMany(part => part.Values.OfType<Link>());

    internal int CountRows(char kind) => _rowsByKind[kind].Count;

    internal Function? GetFunction(uint id) =>
        (Function?)_rowsByKind[CatalogQueries.FunctionKind].GetValueOrDefault(id);

    internal Relation? GetRelation(uint id) =>
        (Relation?)_rowsByKind[CatalogQueries.RelationKind].GetValueOrDefault(id);

    /// <summary>Adds new rows and replaces changed ones.</summary>
    internal void Add(IEnumerable<string?[]> rows)
    {
        // Tenants often have a schema each, with the same functions, triggers and defaults.
        Dictionary<(string, string?, string?, string), (NameEffect, ulong[])> bodyCache = [];
        Dictionary<string, ObjectIds> dependencyCache = [];
        foreach (var row in rows)
        {
            if (row is not [[var kind], { } id, ..] || !_rowsByKind.TryGetValue(kind, out var part))
                continue;

            Row? parsedRow = row switch
            {
                [
                    _,
                    _,
                    { } name,
                    { } volatility,
                    { } flags,
                    var dependencyIds,
                    { } language,
                    var source,
                    var names,
                    var types,
                    var extension,
                ] => GetFunction(
                    name,
                    volatility == "v",
                    flags,
                    language,
                    extension,
                    AnalyzeBody(language, source, names, types)
                ) with
                {
                    Dependencies = GetDependencies(dependencyIds),
                },
                [_, _, { } name, { } relationKind] => new Relation(
                    name,
                    NameKey.From(name),
                    relationKind == "m",
                    relationKind == "S",
                    relationKind == "f"
                ),
                [_, _, { } owner, [var role], var dependencyIds] => new Link(
                    ParseId(owner),
                    role,
                    GetDependencies(dependencyIds)
                ),
                _ => null,
            };
            if (parsedRow is not null)
                part[long.Parse(id, CultureInfo.InvariantCulture)] = parsedRow;
        }

        ObjectIds GetDependencies(string? text) =>
            text is null ? ObjectIds.None
            : dependencyCache.TryGetValue(text, out var existing) ? existing
            : dependencyCache[text] = ObjectIds.Parse(text);

        (NameEffect, ulong[])? AnalyzeBody(string language, string? source, string? names, string? types) =>
            language is not ("sql" or "plpgsql") ? null
            : source is null ? (new NameEffect(StateEffects.Unknown, description: "is too long to analyze"), [])
            : bodyCache.TryGetValue((source, names, types, language), out var existing) ? existing
            : bodyCache[(source, names, types, language)] = SqlAnalyzer.AnalyzeFunction(
                Encoding.UTF8.GetBytes(source),
                language == "sql" ? null : ParseArguments(names, types)
            );
    }

    /// <summary>
    /// Removes the rows of these parts that are not among the rows of <see cref="CatalogQueries.SelectIds"/>.
    /// </summary>
    internal void RemoveMissing(IEnumerable<CatalogQueries.Part> parts, IReadOnlyList<string?[]> rows)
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
            var existing = _rowsByKind[part.Kind];
            foreach (var id in existing.Keys.Where(id => !ids.Contains(id)).ToArray())
                existing.Remove(id);
        }
    }

    private static uint ParseId(ReadOnlySpan<char> text) => uint.TryParse(text, out var id) ? id : 0;

    private static Function GetFunction(
        string name,
        bool isVolatile,
        string flags,
        string language,
        string? extension,
        (NameEffect DirectEffect, ulong[] ObjectIds)? body
    )
    {
        // A BEGIN ATOMIC body has no text, so only its volatility tells whether it may write.
        var mayWriteUnseen = isVolatile && body is { ObjectIds: [] } && language == "sql";
        var traits = BuiltIns.GetTraits(name, isVolatile) | (mayWriteUnseen ? SqlTraits.CalledCodeWrites : 0);
        var directEffect = body?.DirectEffect.Merge(new NameEffect(StateEffects.None, traits), null)
            ?? BuiltIns.InferEffect(name, isVolatile, flags, extension);
        return new Function(
            name,
            NameKey.From(name),
            directEffect,
            body?.ObjectIds ?? [],
            flags.Contains('r'),
            language == "c"
        );
    }

    private static RoutineArguments ParseArguments(string? names, string? types)
    {
        var argumentNames = names?.Split(',') ?? [];
        var typeOids = types?.Split(',') ?? [];
        return new(
            argumentNames,
            [
                .. argumentNames.Where(
                    (_, i) => argumentNames.Length == typeOids.Length && s_safeTypeOids.Contains(typeOids[i])
                ),
            ]
        );
    }

    internal abstract record Row;

    /// <summary>A function, a procedure or an aggregate.</summary>
    /// <param name="DirectEffect">The effect of its code, without that of the names in it.</param>
    /// <param name="UsedNames">The keys of those names.</param>
    /// <param name="TakesRow">It can be called like a column of a row.</param>
    internal sealed record Function(
        string Name,
        ulong Key,
        NameEffect DirectEffect,
        ulong[] UsedNames,
        bool TakesRow,
        bool IsInC
    ) : Row
    {
        /// <summary>The objects in its parsed body and in the defaults of its arguments.</summary>
        internal ObjectIds Dependencies { get; init; } = ObjectIds.None;
    }

    /// <summary>A table, a view or a sequence.</summary>
    /// <param name="IsHostDependent">A sequence or an unlogged table, whose rows a standby does not have.</param>
    internal sealed record Relation(string Name, ulong Key, bool IsMaterialized, bool IsHostDependent, bool IsForeign)
        : Row;

    /// <summary>Something that runs when its owner is used, such as a trigger.</summary>
    /// <param name="Role">
    /// <c>w</c>: when the relation is written to. <c>u</c>: when it is used at all. <c>v</c>: the same, and writing
    /// reaches the relations in it. <c>c</c>: when the aggregate is called. Without an owner, <c>e</c> and <c>o</c>: in
    /// any statement, by a domain or by an operator or cast. <c>d</c>: when the schema changes.
    /// </param>
    internal sealed record Link(uint OwnerOid, char Role, ObjectIds Dependencies) : Row;

    /// <summary>The ids of the functions and relations in an expression.</summary>
    internal sealed record ObjectIds(uint[] FunctionOids, uint[] RelationOids)
    {
        internal static ObjectIds None { get; } = new([], []);

        internal static ObjectIds Parse(string text)
        {
            var ids = text.Split(' ', StringSplitOptions.RemoveEmptyEntries).Distinct().ToLookup(id => id[0] == 'r');
            return new([.. ids[false].Select(id => ParseId(id))], [.. ids[true].Select(id => ParseId(id.AsSpan(1)))]);
        }
    }
}
