using System.Globalization;
using System.Text;

namespace Dcp.Server.Sql;

/// <summary>
/// The catalog of one database as rows of <see cref="CatalogQueries"/>. A function's text is read when its row
/// arrives, and is not kept. One thread at a time.
/// </summary>
internal sealed class SchemaRows
{
    /// <summary>Objects with smaller ids are PostgreSQL's own.</summary>
    internal const uint FirstUserOid = 16384;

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

    internal IEnumerable<UserType> Types => _rowsByKind[CatalogQueries.TypeKind].Values.Cast<UserType>();

    internal IEnumerable<Operator> Operators => _rowsByKind[CatalogQueries.OperatorKind].Values.Cast<Operator>();

    internal IEnumerable<Sequence> Sequences => _rowsByKind[CatalogQueries.SequenceKind].Values.OfType<Sequence>();

    /// <summary>The tables, views and sequences.</summary>
    internal IEnumerable<(uint Oid, ulong Key)> RelationNames =>
        from row in _rowsByKind[CatalogQueries.RelationKind]
        let relation = (Relation)row.Value
        where relation.Class != RelationClass.CompositeType
        select ((uint)row.Key, relation.Key);

    internal IEnumerable<Link> Links => _rowsByKind.Values.SelectMany(part => part.Values.OfType<Link>());

    internal int CountRows(char kind) => _rowsByKind[kind].Count;

    internal Function? GetFunction(uint id) =>
        (Function?)_rowsByKind[CatalogQueries.FunctionKind].GetValueOrDefault(id);

    internal Relation? GetRelation(uint id) =>
        (Relation?)_rowsByKind[CatalogQueries.RelationKind].GetValueOrDefault(id);

    /// <summary>CockroachDB has no rows of sequences. Unlike an unlogged table, they have no type there.</summary>
    internal bool IsSequence(uint id) =>
        _rowsByKind[CatalogQueries.SequenceKind].ContainsKey(id)
        || GetRelation(id) is { Class: RelationClass.SequenceOrUnlogged, TypeOids: [] };

    /// <summary>Adds new rows and replaces changed ones.</summary>
    internal void Add(IEnumerable<string?[]> rows)
    {
        RowParser parser = new();
        foreach (var row in rows)
        {
            if (
                row is [[var kind], { } id, .. var columns]
                && _rowsByKind.TryGetValue(kind, out var part)
                && parser.Parse(kind, id, columns) is { } parsedRow
            )
                part[long.Parse(id, CultureInfo.InvariantCulture)] = parsedRow;
        }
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

    /// <summary>The ids of types in a list, without PostgreSQL's own.</summary>
    private static uint[] ParseUserTypes(string? list) =>
        [.. (list ?? "").Split(' ', ',').Select(ObjectIds.ParseId).Where(id => id >= FirstUserOid)];

    private static Body AnalyzeBody(string language, string? source, string? names, string? types)
    {
        if (language is "c" or "internal")
            return new(NameEffect.None, [], []);

        if (source is null)
            return new(new NameEffect(StateEffects.Unknown, description: "is too long to analyze"), [], []);

        var mentionedSettings = OpaqueCode.FindMentionedSettings(source);
        if (language is "sql" or "plpgsql")
        {
            var arguments = language == "sql" ? null : ParseArguments(names, types);
            var text = Encoding.UTF8.GetBytes(source);
            var (effect, usedNames) = SqlAnalyzer.AnalyzeFunction(text, arguments);
            return new(effect, usedNames, mentionedSettings)
            {
                CompiledText = CompiledText.Scan(text),
                SequenceAdvances = SequenceAdvance.FindAll(source),
            };
        }

        var code = OpaqueCode.FromOtherLanguage(source);
        var effects = code.Effects | (code.CustomSettings.Count > 0 ? StateEffects.Settings : StateEffects.None);
        var description = effects == StateEffects.None ? null : "may change a setting";
        return new(
            new(effects, SqlTraits.None, [.. code.CustomSettings], description),
            code.CalledKeys,
            mentionedSettings
        );
    }

    private static Function CreateFunction(
        string name,
        Volatility volatility,
        string flags,
        string language,
        string? extension,
        Body body
    )
    {
        if (BuiltIns.SelectsDynamically(name, extension))
            body = body with
            {
                Effect = body.Effect with { Effects = body.Effect.Effects & ~StateEffects.Unknown },
                UsedNames = [.. body.UsedNames, NameKey.WithUse(NameKey.AnyTable, NameUse.Read)],
            };

        // A BEGIN ATOMIC body has no text, so only its volatility tells whether it may write.
        var isVolatile = volatility == Volatility.Volatile;
        var mayWriteUnseen = isVolatile && body.UsedNames is [] && language == "sql";
        var declaredEffect = language switch
        {
            "sql" or "plpgsql" => new NameEffect(
                StateEffects.None,
                BuiltIns.GetTraits(name, isVolatile, extension) | (mayWriteUnseen ? SqlTraits.CalledCodeWrites : 0)
            ),
            "c" when BuiltIns.SwitchesUser(name, extension) => BuiltIns.UserSwitch,
            "c" or "internal" => BuiltIns.InferEffect(name, isVolatile, flags, extension),
            // STABLE forbids writes, but neither set_config nor a lock.
            _ when volatility == Volatility.Stable && extension is null => new NameEffect(
                StateEffects.Unknown,
                description: "is not written in SQL or PL/pgSQL"
            ),
            _ => BuiltIns.InferEffect("", isVolatile, flags, extension),
        };
        var effect = ReferenceEquals(body.Effect, NameEffect.None)
            ? declaredEffect
            : body.Effect.Merge(declaredEffect, declaredEffect.Description);
        var takesRow = flags.Contains((char)FunctionProperty.RowArgument);
        return new Function(name, NameKey.From(name), effect, body.UsedNames, takesRow, language == "c")
        {
            IsImmutable = volatility == Volatility.Immutable,
            IsInExtension = extension is not null,
            CompiledText = body.CompiledText,
            SequenceAdvances = body.SequenceAdvances,
            // A probe could not read the settings that only the function's owner may.
            MentionedSettings =
                extension is null && !flags.Contains((char)FunctionProperty.SecurityDefiner)
                    ? body.MentionedSettings
                    : [],
        };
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

    /// <summary>Parses equal texts once, as tenants often have a schema each with the same functions.</summary>
    private sealed class RowParser
    {
        private readonly Dictionary<(string?, string?, string?, string), Body> _bodies = [];
        private readonly Dictionary<string, ObjectIds> _dependencies = [];

        internal Row? Parse(char kind, string id, string?[] columns) =>
            (kind, columns) switch
            {
                (
                    CatalogQueries.FunctionKind,
                    [
                        { } name,
                        [var volatility],
                        { } flags,
                        var ids,
                        { } language,
                        var source,
                        var names,
                        var types,
                        var extension,
                    ]
                ) => CreateFunction(
                    name,
                    (Volatility)volatility,
                    flags,
                    language,
                    extension,
                    GetBody(language, source, names, types)
                ) with
                {
                    Dependencies = GetDependencies(ids),
                    ArgumentTypes = ParseUserTypes(types),
                    InputTypes = ParseUserTypes(flags),
                    HasArguments = !string.IsNullOrEmpty(types),
                },
                (CatalogQueries.RelationKind, [{ } name, [var relationKind], ..]) => new Relation(
                    name,
                    NameKey.From(name),
                    (RelationClass)relationKind
                )
                {
                    TypeOids = ParseUserTypes(columns.ElementAtOrDefault(2)),
                    IsPermanent = columns.ElementAtOrDefault(3) == "t",
                },
                (CatalogQueries.TypeKind, [{ } name, var arrayId, var ids]) => new UserType(
                    name,
                    ParseUserTypes($"{id} {arrayId}"),
                    GetDependencies(ids)
                ),
                (CatalogQueries.OperatorKind, [{ } name, [var reach], var left, var right, var ids]) => new Operator(
                    name,
                    (OperatorReach)reach,
                    ParseUserTypes($"{left} {right}"),
                    GetDependencies(ids)
                ),
                (CatalogQueries.SequenceKind, [{ } caching, var table]) => new Sequence(
                    ObjectIds.ParseId(id),
                    (SequenceCaching)ObjectIds.ParseId(caching),
                    ObjectIds.ParseId(table ?? "")
                ),
                (not (CatalogQueries.TypeKind or CatalogQueries.OperatorKind), [{ } owner, [var role], var ids]) =>
                    new Link(ObjectIds.ParseId(owner), (LinkRole)role, GetDependencies(ids)),
                _ => null,
            };

        private ObjectIds GetDependencies(string? text) =>
            string.IsNullOrEmpty(text) ? ObjectIds.None
            : _dependencies.TryGetValue(text, out var existing) ? existing
            : _dependencies[text] = ObjectIds.Parse(text);

        private Body GetBody(string language, string? source, string? names, string? types) =>
            _bodies.TryGetValue((source, names, types, language), out var existing)
                ? existing
                : _bodies[(source, names, types, language)] = AnalyzeBody(language, source, names, types);
    }

    /// <summary>The analysis of a function's text, which functions with the same text share.</summary>
    private sealed record Body(NameEffect Effect, ulong[] UsedNames, string[] MentionedSettings)
    {
        internal CompiledText CompiledText { get; init; } = CompiledText.None;

        internal SequenceAdvance[] SequenceAdvances { get; init; } = [];
    }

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
        /// <summary>Its result type, and the objects in its parsed body and in the defaults of its arguments.</summary>
        internal ObjectIds Dependencies { get; init; } = ObjectIds.None;

        internal uint[] ArgumentTypes { get; init; } = [];

        /// <summary>The <see cref="ArgumentTypes"/> that each call has to supply.</summary>
        internal uint[] InputTypes { get; init; } = [];

        /// <inheritdoc cref="OpaqueCode.FindMentionedSettings"/>
        internal string[] MentionedSettings { get; init; } = [];

        internal CompiledText CompiledText { get; init; } = CompiledText.None;

        internal SequenceAdvance[] SequenceAdvances { get; init; } = [];

        internal bool HasArguments { get; init; }

        internal bool IsImmutable { get; init; }

        internal bool IsInExtension { get; init; }
    }

    /// <summary>A table, a view, a sequence or a composite type.</summary>
    internal sealed record Relation(string Name, ulong Key, RelationClass Class) : Row
    {
        /// <summary>Its row type, and the array of that.</summary>
        internal uint[] TypeOids { get; init; } = [];

        /// <summary>False if it may be temporary.</summary>
        internal bool IsPermanent { get; init; }
    }

    /// <summary>A type other than that of a row.</summary>
    /// <param name="TypeOids">Its own id, and that of its array.</param>
    /// <param name="Dependencies">The type that it is based on, and a domain's default.</param>
    internal sealed record UserType(string Name, uint[] TypeOids, ObjectIds Dependencies) : Row;

    /// <summary>An operator, which any use of one of its operand types may run.</summary>
    internal sealed record Operator(string Name, OperatorReach Reach, uint[] OperandTypes, ObjectIds Dependencies)
        : Row;

    /// <param name="IdentityTableOid">The table whose identity column it fills; 0 for none.</param>
    internal sealed record Sequence(uint Oid, SequenceCaching Caching, uint IdentityTableOid) : Row;

    /// <summary>Something that runs when its owner is used, such as a trigger.</summary>
    internal sealed record Link(uint OwnerOid, LinkRole Role, ObjectIds Dependencies) : Row;
}
