namespace Dcp.Server.Sql;

/// <summary>
/// The dependency graph of a database's objects, and the effects that propagate along it: a function has those of
/// the functions that it calls, a table those of its triggers. Immutable once it is built. Any thread.
/// </summary>
internal sealed class SchemaGraph
{
    /// <summary>
    /// Effects that pin or close a server. They become Unknown for keys that stand for many statements or tables.
    /// </summary>
    private const StateEffects SevereEffects =
        StateEffects.NotResettable | StateEffects.NotRestorable | StateEffects.UnknownSettingName;

    /// <summary>PostgreSQL's tables have lower ids, and its views this one or higher.</summary>
    private const uint FirstSystemViewOid = 10_000;

    private static readonly NameEffect s_hostDependentEffect = new(StateEffects.None, HostDependentNames.Traits);

    /// <summary>A read runs any code on the other server, where a read-only transaction does not reach.</summary>
    private static readonly NameEffect s_foreignTableEffect = new(StateEffects.None, SqlTraits.CalledCodeWrites);

    private readonly Dictionary<ulong, List<ulong>> _dependents = [];
    private readonly Dictionary<ulong, string> _namesByKey = [];
    private readonly HashSet<ulong> _harmlessFunctions;
    private readonly HashSet<ulong> _readFunctions;
    private readonly bool _routesReads;

    internal SchemaGraph(SchemaRows rows, BuiltIns builtIns, FunctionDeclarations declarations)
    {
        _harmlessFunctions = FunctionDeclarations.ParseKeys(declarations.HarmlessFunctions);
        _readFunctions = FunctionDeclarations.ParseKeys(declarations.ReadFunctions);
        _routesReads = declarations.RoutesReads;
        HashSet<(ulong, ulong[])> seen = [];
        foreach (var function in rows.Functions)
        {
            _namesByKey[function.Key] = function.Name;
            var directEffect = builtIns
                .Find(function.Key)
                ?.Merge(function.DirectEffect, function.DirectEffect.Description)
                ?? function.DirectEffect;
            Effects.TryAdd(
                function.Key,
                Keywords.Classify(function.Key) > Keyword.Then ? directEffect with { } : NameEffect.None
            );
            Merge(Effects, function.Key, directEffect, directEffect.Description);
            foreach (var name in seen.Add((function.Key, function.UsedNames)) ? function.UsedNames : [])
                AddDependency(name, function.Key, builtIns.Find(name));

            AddDependency(rows, builtIns, function.Dependencies, function.Key, isWrite: true);
            if (function.TakesRow)
                AddDependency(function.Key, NameKey.WithUse(function.Key, NameUse.Read));
        }

        foreach (var relation in _routesReads ? rows.Relations.Where(relation => relation.IsHostDependent) : [])
            Merge(Effects, NameKey.WithUse(relation.Key, NameUse.Read), s_hostDependentEffect, null);

        foreach (var relation in rows.Relations.Where(relation => relation.IsForeign))
            Merge(Effects, NameKey.WithUse(relation.Key, NameUse.Read), s_foreignTableEffect, null);
        foreach (var link in rows.Links)
            AddDependency(rows, builtIns, link);

        foreach (var key in FunctionDeclarations.ParseKeys(declarations.WriteFunctions))
            Effects[key] = Find(Effects, key)
                .Merge(new(StateEffects.None, HostDependentNames.Traits | SqlTraits.UsesSequence), null);

        foreach (var key in _harmlessFunctions.Concat(_readFunctions))
            Effects.TryAdd(key, RestrictEffect(key, builtIns.Find(key) ?? NameEffect.None));

        Propagate(Effects, [.. Effects.Keys]);
    }

    /// <summary>The effects of all functions, and of the other names that have any.</summary>
    internal Dictionary<ulong, NameEffect> Effects { get; } = [];

    /// <summary>Adds an effect to a name, and propagates it to all names that depend on it.</summary>
    internal void AddEffect(IDictionary<ulong, NameEffect> effects, ulong key, NameEffect effect)
    {
        if (Merge(effects, key, effect, effect.Description))
            Propagate(effects, [key]);
    }

    private static NameEffect Find(IDictionary<ulong, NameEffect> effects, ulong key) =>
        effects.TryGetValue(key, out var effect) ? effect : NameEffect.None;

    private void AddDependency(SchemaRows rows, BuiltIns builtIns, SchemaRows.Link link)
    {
        if (link.Role is 'e' or 'o' or 'd' or 'c')
        {
            // Operators and casts in C do nothing but return a value.
            var isInC =
                link is { Role: 'o', Dependencies.FunctionOids: [var id] }
                && rows.GetFunction(id) is null or { IsInC: true };
            var dependent =
                link.Role == 'c' ? rows.GetFunction(link.OwnerOid)?.Key
                : link.Role == 'd' ? NameKey.SchemaChange
                : NameKey.EveryStatement;
            if (!isInC && dependent is { } key)
                AddDependency(rows, builtIns, link.Dependencies, key, isWrite: false);
        }
        else if (rows.GetRelation(link.OwnerOid) is { } owner)
        {
            _namesByKey[owner.Key] = owner.Name;
            var runsOnWrite = link.Role == 'w' || owner.IsMaterialized;
            var writeKey = NameKey.WithUse(owner.Key, NameUse.Write);
            AddDependency(
                rows,
                builtIns,
                link.Dependencies,
                runsOnWrite ? writeKey : NameKey.WithUse(owner.Key, NameUse.Read),
                link.Role == 'w'
            );
            if (link.Role == 'v')
                AddDependency(rows, builtIns, link.Dependencies with { FunctionOids = [] }, writeKey, isWrite: true);
        }
    }

    private void AddDependency(
        SchemaRows rows,
        BuiltIns builtIns,
        SchemaRows.ObjectIds dependencies,
        ulong dependent,
        bool isWrite
    )
    {
        foreach (var id in dependencies.FunctionOids)
        {
            if (rows.GetFunction(id) is { } function)
                AddDependency(function.Key, dependent);
            else if (builtIns.Find(id) is { } effect)
                Merge(Effects, dependent, effect, effect.Reason);
        }

        foreach (var id in dependencies.RelationOids)
        {
            // Writing to pg_settings sets settings, also through a view.
            if (rows.GetRelation(id) is not { } relation)
            {
                if (isWrite && id == builtIns.SettingsViewOid)
                    Merge(Effects, dependent, new NameEffect(StateEffects.Unknown), "may update pg_settings");

                // Most of PostgreSQL's own views describe the host.
                if (_routesReads && id >= FirstSystemViewOid)
                    Merge(Effects, dependent, s_hostDependentEffect, null);

                continue;
            }

            AddDependency(NameKey.WithUse(relation.Key, NameUse.Read), dependent);
            if (isWrite)
                AddDependency(NameKey.WithUse(relation.Key, NameUse.Write), dependent);
        }
    }

    /// <param name="builtIn">The effect of the used name if it is one of PostgreSQL's functions.</param>
    private void AddDependency(ulong dependency, ulong dependent, NameEffect? builtIn = null)
    {
        if (builtIn is not null && !_harmlessFunctions.Contains(dependency))
            Merge(Effects, dependent, builtIn, builtIn.Reason);

        if (!_dependents.TryGetValue(dependency, out var dependents))
            _dependents[dependency] = dependents = new(1);

        if (
            dependency != dependent
            && dependency != NameKey.EveryStatement
            && (dependents.Count == 0 || dependents[^1] != dependent)
        )
            dependents.Add(dependent);
    }

    private void Propagate(IDictionary<ulong, NameEffect> effects, List<ulong> changedKeys)
    {
        for (var i = 0; i < changedKeys.Count; i++)
        {
            var key = changedKeys[i];
            var effect = Find(effects, key);
            var anyTable = NameKey.WithUse(NameKey.AnyTable, NameKey.GetUse(key));
            if (NameKey.GetUse(key) is NameUse.Read or NameUse.Write && Merge(effects, anyTable, effect, effect.Reason))
                changedKeys.Add(anyTable);

            foreach (var dependent in _dependents.GetValueOrDefault(key) ?? [])
            {
                if (Merge(effects, dependent, effect, effect.Reason))
                    changedKeys.Add(dependent);
            }
        }
    }

    /// <summary>Adds an effect to a name. True if that has changed anything.</summary>
    private bool Merge(IDictionary<ulong, NameEffect> effects, ulong key, NameEffect effect, string? description)
    {
        var current = Find(effects, key);
        var merged = current.Merge(RestrictEffect(key, effect), description);
        if (!ReferenceEquals(merged, current))
            effects[key] = WithReason(key, merged);

        return !ReferenceEquals(merged, current);
    }

    /// <summary>The part of an effect that counts for this name.</summary>
    private NameEffect RestrictEffect(ulong key, NameEffect effect)
    {
        var (effects, traits) = (effect.Effects & ~StateEffects.ReadsCurrval, effect.Traits & SqlTraits.Inherited);
        if ((traits & SqlTraits.ChangesSchema) != 0)
            traits |= SqlTraits.CalledCodeWrites;
        if (key is NameKey.EveryStatement or NameKey.SchemaChange)
            effects &= ~StateEffects.ChangesScope;

        if (
            key is NameKey.EveryStatement or NameKey.SchemaChange
            || NameKey.WithUse(key, NameUse.Call) == NameKey.AnyTable
        )
            effects = (effects & SevereEffects) == 0 ? effects : (effects & ~SevereEffects) | StateEffects.Unknown;

        // Without effects, a table matters only to standbys, or if reading it writes or sets. Otherwise every statement
        // would be searched for it.
        traits &= NameKey.GetUse(key) switch
        {
            NameUse.Call => traits,
            NameUse.Read => _routesReads ? traits : SqlTraits.CalledCodeWrites | SqlTraits.CalledCodeSetsLocal,
            _ => key == NameKey.EveryStatement ? SqlTraits.CalledCodeWrites : SqlTraits.None,
        };

        if (_harmlessFunctions.Contains(key))
            effects &= StateEffects.ChangesScope;

        if (_readFunctions.Contains(key))
            traits &= ~HostDependentNames.Traits;

        return effects == effect.Effects && traits == effect.Traits
            ? effect
            : new NameEffect(
                effects,
                traits,
                (effects & StateEffects.Settings) == 0 ? [] : effect.Settings,
                effect.Description
            );
    }

    private NameEffect WithReason(ulong key, NameEffect effect)
    {
        if (effect.Description is null)
            return effect;

        var name = _namesByKey.GetValueOrDefault(
            NameKey.WithUse(key, NameUse.Call),
            NameKey.GetUse(key) == NameUse.Call ? "a new function" : "a table"
        );
        return effect.WithUsage(
            NameKey.WithUse(key, NameUse.Call) == NameKey.AnyTable ? "runs dynamic SQL on any table"
            : key == NameKey.EveryStatement ? "may use an operator, a cast or a domain"
            : key == NameKey.SchemaChange ? "fires an event trigger"
            : NameKey.GetUse(key) == NameUse.Call ? $"calls {name}"
            : NameKey.GetUse(key) == NameUse.Read ? $"uses {name}"
            : $"writes to {name}"
        );
    }
}
