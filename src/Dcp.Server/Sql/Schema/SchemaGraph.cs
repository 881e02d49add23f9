using System.Text;

namespace Dcp.Server.Sql;

/// <summary>
/// The dependency graph of a database's objects, and the effects that propagate along it: a function has those of
/// the functions that it calls, a table those of its triggers, and a type those of its casts and operators. Immutable
/// once it is built. Any thread.
/// </summary>
internal sealed class SchemaGraph
{
    /// <summary>
    /// Effects that pin or close a server. They become Unknown for keys that stand for many statements or tables.
    /// </summary>
    private const StateEffects SevereEffects =
        StateEffects.NotResettable
        | StateKinds.Permanent
        | StateEffects.MaySwitchUser
        | StateEffects.UnknownSettingName;

    /// <summary>PostgreSQL's tables have lower ids, and its views this one or higher.</summary>
    private const uint FirstSystemViewOid = 10_000;

    /// <summary>Estimates of memory: the list of a name's dependents, one of them, and a relation's indexes.</summary>
    private const int BytesPerList = 64 + SchemaRows.BytesPerEntry,
        BytesPerEdge = 12,
        BytesPerRelation = 256;

    private static readonly NameEffect s_hostDependentEffect = new(StateEffects.None, HostDependentNames.Traits);

    /// <summary>A read runs any code on the other server, where a read-only transaction does not reach.</summary>
    private static readonly NameEffect s_foreignTableEffect = new(StateEffects.None, SqlTraits.CalledCodeWrites);

    private static readonly NameEffect s_globalTemporaryEffect = new(
        StateEffects.TempObjects,
        HostDependentNames.Traits,
        "is a global temporary table"
    );

    private readonly Dictionary<ulong, List<ulong>> _dependents = [];
    private readonly Dictionary<ulong, string> _namesByKey = [];
    private readonly Dictionary<uint, ulong> _typeKeysByOid = [];

    /// <summary>The functions whose effects count for a type instead of their name.</summary>
    private readonly Dictionary<SchemaRows.Function, ulong> _overloadKeys = new(ReferenceEqualityComparer.Instance);

    /// <summary>The keys that depend on a value of the session.</summary>
    private readonly HashSet<ulong> _sessionReaders = [];

    /// <summary>The whole keys that have dependents, by their short keys.</summary>
    private readonly ILookup<ulong, ulong> _wholeKeys;

    private readonly HashSet<ulong> _tableKeys;
    private readonly HashSet<ulong> _harmlessFunctions;
    private readonly HashSet<ulong> _readFunctions;
    private readonly bool _routesReads;

    /// <summary>Null once the graph is built.</summary>
    private readonly Action<long>? _reserve;

    /// <param name="reserve">Gets the <see cref="SizeInBytes"/> as it grows, and throws if there is no room.</param>
    internal SchemaGraph(
        SchemaRows rows,
        BuiltIns builtIns,
        FunctionDeclarations declarations,
        Action<long>? reserve = null
    )
    {
        _reserve = reserve;
        Grow((long)rows.CountRows(CatalogQueries.RelationKind) * BytesPerRelation);
        HasWholeKeys = rows.HasWholeKeys;
        _harmlessFunctions = FunctionDeclarations.ParseKeys(declarations.HarmlessFunctions, HasWholeKeys);
        _readFunctions = FunctionDeclarations.ParseKeys(declarations.ReadFunctions, HasWholeKeys);
        _routesReads = declarations.RoutesReads;
        _tableKeys =
        [
            .. from relation in rows.Relations where relation.Class != RelationClass.CompositeType select relation.Key,
        ];
        HasForeignTables = rows.Relations.Any(relation => relation.Class == RelationClass.ForeignTable);
        Sequences = new(rows, _dependents);
        TaintedCode = new(rows, builtIns);
        AddTypeKeys(rows);
        FindExtensionOverloads(rows, builtIns);
        AddTypesAndOperators(rows, builtIns);
        HashSet<(ulong, ulong[])> seen = [];
        foreach (var function in rows.Functions)
            AddFunction(rows, builtIns, function, seen.Add((GetKey(function), function.UsedNames)));

        foreach (var relation in rows.Relations)
            AddRelation(relation);
        foreach (var link in rows.Links)
            AddDependency(rows, builtIns, link);

        AddCompiledTraits(rows, builtIns);
        foreach (var key in FunctionDeclarations.ParseKeys(declarations.WriteFunctions, HasWholeKeys))
            Effects[key] = Find(Effects, key)
                .Merge(new(StateEffects.None, HostDependentNames.Traits | SqlTraits.UsesSequence), null);

        foreach (var key in _harmlessFunctions.Concat(_readFunctions))
            Effects.TryAdd(key, RestrictEffect(key, builtIns.Find(key) ?? NameEffect.None));

        _wholeKeys = _dependents.Keys.Where(key => NameKey.Shorten(key) != key).ToLookup(NameKey.Shorten);
        AddShortKeys();
        Propagate(Effects, [.. Effects.Keys]);
        ResettingCode = ResettingFunctions.Count == 0 ? null : new(this, rows, _dependents);
        if (declarations.MarksStoredCode)
        {
            var marks = StoredCodeMarks.Find(rows, _harmlessFunctions);
            foreach (var (key, traits) in marks)
                Mark(key, traits);
            HiddenCallers = HiddenCallers.Find(
                rows,
                _dependents,
                marks.Keys.Where(key => NameKey.GetUse(key) == NameUse.Call)
            );
            Grow((long)(HiddenCallers?.Count ?? 0) * SchemaRows.BytesPerEntry);
        }

        _reserve = null;
    }

    /// <summary>An estimate of its memory. Only a graph that had to reserve its memory has one.</summary>
    internal long SizeInBytes { get; private set; }

    /// <inheritdoc cref="SchemaRows.HasWholeKeys"/>
    internal bool HasWholeKeys { get; }

    /// <summary>The effects of all functions, and of the other names that have any.</summary>
    internal Dictionary<ulong, NameEffect> Effects { get; } = [];

    /// <summary>The settings that stored code reads or names, which unknown code is likely to set.</summary>
    internal HashSet<string> MentionedSettings { get; } = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>The names of the IMMUTABLE functions that read the session, without extensions' own.</summary>
    internal SortedSet<string> MislabeledFunctions { get; } = new(StringComparer.Ordinal);

    /// <summary>The names of the functions whose own code continues after a RESET.</summary>
    internal SortedSet<string> ResettingFunctions { get; } = new(StringComparer.Ordinal);

    /// <summary>Null if there are no <see cref="ResettingFunctions"/>.</summary>
    internal ResettingCode? ResettingCode { get; }

    internal bool HasForeignTables { get; }

    internal SequenceCatalog Sequences { get; }

    internal TaintedCode TaintedCode { get; }

    /// <summary>Null if there are none, or no code is marked.</summary>
    internal HiddenCallers? HiddenCallers { get; }

    /// <summary>The key of a type; null for PostgreSQL's own.</summary>
    internal ulong? FindType(uint id) => _typeKeysByOid.TryGetValue(id, out var key) ? key : null;

    internal ulong GetKey(SchemaRows.Function function) => _overloadKeys.GetValueOrDefault(function, function.Key);

    /// <summary>Adds an effect to a name, and propagates it to all names that depend on it.</summary>
    internal void AddEffect(IDictionary<ulong, NameEffect> effects, ulong key, NameEffect effect)
    {
        if (Merge(effects, key, effect, effect.Description))
            Propagate(effects, [key]);
    }

    private static NameEffect Find(IDictionary<ulong, NameEffect> effects, ulong key) =>
        effects.TryGetValue(key, out var effect) ? effect : NameEffect.None;

    /// <summary>Operators and casts in C do nothing but return a value.</summary>
    private static ObjectIds WithoutNativeCode(SchemaRows rows, ObjectIds dependencies) =>
        dependencies.FunctionOids is [var id] && rows.GetFunction(id) is { IsInC: true }
            ? dependencies with
            {
                FunctionOids = [],
            }
            : dependencies;

    private void Grow(long bytes) => _reserve?.Invoke(SizeInBytes += bytes);

    private void AddTypeKeys(SchemaRows rows)
    {
        var types = rows.Types.Select(type => (type.Name, type.TypeOids));
        foreach (var (name, ids) in types.Concat(rows.Relations.Select(relation => (relation.Name, relation.TypeOids))))
        {
            var key = NameKey.From(name, HasWholeKeys);
            _namesByKey[key] = name;
            foreach (var id in ids)
                _typeKeysByOid[id] = NameKey.WithUse(key, NameUse.Type);
        }
    }

    /// <summary>
    /// Extensions overload common names for their own types, as PostGIS does geometry() for its topology. Only a value
    /// of that type selects the overload, so the other users of the name need not pay for it.
    /// </summary>
    private void FindExtensionOverloads(SchemaRows rows, BuiltIns builtIns)
    {
        HashSet<uint> rowTypes = [.. rows.Relations.SelectMany(relation => relation.TypeOids)];
        HashSet<ulong> generalKeys =
        [
            .. from function in rows.Functions where !function.InputTypes.Any(rowTypes.Contains) select function.Key,
        ];
        foreach (var function in rows.Functions.Where(function => function.IsInExtension))
        {
            var typeOid =
                Keywords.Classify(function.Key) == Keyword.None && builtIns.Find(function.Key) is not null
                    ? function.InputTypes.FirstOrDefault()
                : generalKeys.Contains(function.Key) ? function.InputTypes.FirstOrDefault(rowTypes.Contains)
                : 0;
            if (FindType(typeOid) is { } key)
                _overloadKeys[function] = key;
        }
    }

    private void AddFunction(SchemaRows rows, BuiltIns builtIns, SchemaRows.Function function, bool hasNewBody)
    {
        var key = GetKey(function);
        _namesByKey[function.Key] = function.Name;
        var effect = builtIns.Find(key)?.Merge(function.DirectEffect, function.DirectEffect.Description)
            ?? function.DirectEffect;
        if (key == function.Key)
            Effects.TryAdd(key, Keywords.Classify(key) > Keyword.Then ? effect with { } : NameEffect.None);

        if (hasNewBody)
            Grow((2 * BytesPerList) + (function.SequenceAdvances.Length * BytesPerList));

        Sequences.AddFunction(key, function);

        Merge(Effects, key, effect, effect.Description);
        foreach (var name in hasNewBody ? function.UsedNames : [])
            AddDependency(name, key, builtIns.Find(name));

        AddDependency(rows, builtIns, function.Dependencies, key, isWrite: true);
        AddTypeDependencies(function.ArgumentTypes, key);
        MentionedSettings.UnionWith(function.MentionedSettings);
        if (function.Signature is not null)
            ResettingFunctions.Add(function.Name);

        if (function.TakesRow)
            AddDependency(key, NameKey.WithUse(key, NameUse.Read));
    }

    private void AddRelation(SchemaRows.Relation relation)
    {
        var effect = relation.Class switch
        {
            RelationClass.SequenceOrUnlogged when _routesReads => s_hostDependentEffect,
            RelationClass.ForeignTable => s_foreignTableEffect,
            RelationClass.GlobalTemporary => s_globalTemporaryEffect,
            _ => null,
        };
        if (effect is null)
            return;

        if (effect.Description is not null)
            _namesByKey[relation.Key] = relation.Name;
        Merge(Effects, NameKey.WithUse(relation.Key, NameUse.Read), effect, effect.Description);
    }

    private void AddShortKeys()
    {
        foreach (var (key, name) in _namesByKey.Where(entry => !NameKey.IsAscii(entry.Key)).ToArray())
        {
            _namesByKey.TryAdd(NameKey.Shorten(key), name);

            // QuickScan has only the short key, and would take None as proof that it knows the whole name.
            if (Effects.ContainsKey(key))
                Effects.TryAdd(NameKey.Shorten(key), NameEffect.None with { });
        }
    }

    private void AddTypesAndOperators(SchemaRows rows, BuiltIns builtIns)
    {
        foreach (var type in rows.Types)
            AddDependency(rows, builtIns, type.Dependencies, _typeKeysByOid[type.TypeOids[0]], isWrite: false);

        foreach (var (name, reach, operandTypes, dependencies) in rows.Operators)
        {
            var symbol = Encoding.UTF8.GetBytes(name);
            var symbolKey = reach == OperatorReach.Symbol ? NameKey.FromOperator(symbol[0], symbol.AsSpan(1)) : null;
            if (symbolKey is not null)
                _namesByKey[NameKey.WithUse(symbolKey.Value, NameUse.Call)] = $"the operator {name}";

            var otherKey = reach == OperatorReach.AnyStatement ? NameKey.EveryStatement : symbolKey;
            foreach (var key in operandTypes.Select(FindType).Append(otherKey).OfType<ulong>())
                AddDependency(rows, builtIns, WithoutNativeCode(rows, dependencies), key, isWrite: false);
        }

        // These get the name of a type in a string.
        foreach (var name in (string[])["pg_input_is_valid", "pg_input_error_info", "domain_in"])
        {
            _namesByKey[NameKey.From(name)] = name;
            AddDependency(NameKey.WithUse(NameKey.AnyName, NameUse.Read), NameKey.From(name));
        }
    }

    private void AddTypeDependencies(uint[] typeOids, ulong dependent)
    {
        foreach (var id in typeOids)
        {
            if (FindType(id) is { } key)
                AddDependency(key, dependent);
        }
    }

    private void AddCompiledTraits(SchemaRows rows, BuiltIns builtIns)
    {
        foreach (var function in CompiledFunctions.FindSessionReaders(rows, builtIns, _dependents, _sessionReaders))
        {
            Add(function, SqlTraits.PutsSessionInPlan);
            if (!function.IsInExtension)
                MislabeledFunctions.Add(function.Name);
        }

        foreach (var function in CompiledFunctions.FindTempRowUsers(rows))
            Add(function, SqlTraits.PutsSessionInPlan);
        foreach (var function in CompiledFunctions.FindTimeConstants(rows))
            Add(function, SqlTraits.PutsTimeInPlan);

        void Add(SchemaRows.Function function, SqlTraits trait) =>
            Merge(Effects, function.Key, new NameEffect(StateEffects.None, trait), null);
    }

    /// <summary>These traits stay with the name itself, so they come after the propagation.</summary>
    private void Mark(ulong key, SqlTraits traits)
    {
        Grow(BytesPerList);
        var effect = Find(Effects, key);
        Effects[key] = effect with { Traits = effect.Traits | traits };
    }

    private void AddDependency(SchemaRows rows, BuiltIns builtIns, SchemaRows.Link link)
    {
        if (
            link.Role
            is LinkRole.AnyStatement
                or LinkRole.Cast
                or LinkRole.DomainCheck
                or LinkRole.EventTrigger
                or LinkRole.Aggregate
        )
        {
            var dependent = link.Role switch
            {
                LinkRole.Aggregate => rows.GetFunction(link.OwnerOid) is { } aggregate
                    ? GetKey(aggregate)
                    : (ulong?)null,
                LinkRole.EventTrigger => NameKey.SchemaChange,
                _ => FindType(link.OwnerOid) ?? NameKey.EveryStatement,
            };
            var dependencies =
                link.Role == LinkRole.Cast ? WithoutNativeCode(rows, link.Dependencies) : link.Dependencies;
            if (dependent is { } key)
                AddDependency(rows, builtIns, dependencies, key, isWrite: false);
        }
        else if (rows.GetRelation(link.OwnerOid) is { } owner)
        {
            _namesByKey[owner.Key] = owner.Name;
            if (link.Role == LinkRole.Column)
            {
                AddTypeDependencies(link.Dependencies.TypeOids, NameKey.WithUse(owner.Key, NameUse.Type));
                return;
            }

            // A policy applies to some roles only, whatever its condition is.
            if (link.Role == LinkRole.Policy)
                _sessionReaders.Add(NameKey.WithUse(owner.Key, NameUse.Read));

            var isWrite = link.Role is LinkRole.Write or LinkRole.DeferredTrigger or LinkRole.Cascade;
            var runsOnWrite = isWrite || owner.Class == RelationClass.MaterializedView;
            var writeKey = NameKey.WithUse(owner.Key, NameUse.Write);
            AddDependency(
                rows,
                builtIns,
                link.Dependencies,
                runsOnWrite ? writeKey : NameKey.WithUse(owner.Key, NameUse.Read),
                isWrite
            );
            if (link.Role == LinkRole.View)
                AddDependency(rows, builtIns, new([], link.Dependencies.RelationOids, []), writeKey, isWrite: true);
        }
    }

    private void AddDependency(
        SchemaRows rows,
        BuiltIns builtIns,
        ObjectIds dependencies,
        ulong dependent,
        bool isWrite
    )
    {
        AddTypeDependencies(dependencies.TypeOids, dependent);
        Sequences.AddExpression(dependent, dependencies);
        MentionedSettings.UnionWith(dependencies.ReadSettings);
        if (dependencies.SettingEffect is { } settingEffect)
            Merge(Effects, dependent, settingEffect, settingEffect.Description);

        if (
            dependencies.FunctionOids.Any(builtIns.ReadsSession) || dependencies.RelationOids.Any(builtIns.ReadsSession)
        )
            _sessionReaders.Add(dependent);

        foreach (var id in dependencies.FunctionOids)
        {
            if (rows.GetFunction(id) is { } function)
                AddDependency(GetKey(function), dependent);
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
        {
            Grow(BytesPerList);
            _dependents[dependency] = dependents = new(1);
        }

        if (
            dependency != dependent
            && dependency != NameKey.EveryStatement
            && (dependents.Count == 0 || dependents[^1] != dependent)
        )
        {
            Grow(BytesPerEdge);
            dependents.Add(dependent);
        }
    }

    private void Propagate(IDictionary<ulong, NameEffect> effects, List<ulong> changedKeys)
    {
        for (var i = 0; i < changedKeys.Count; i++)
        {
            var key = changedKeys[i];
            var effect = Find(effects, key);
            foreach (var computedKey in GetComputedKeys(key, mayBeNew: effects != Effects))
            {
                if (Merge(effects, computedKey, effect, effect.Reason))
                    changedKeys.Add(computedKey);
            }

            foreach (var nameKey in GetOtherKeys(key, isChange: effects != Effects))
            {
                if (Merge(effects, nameKey, effect, effect.Description))
                    changedKeys.Add(nameKey);
            }

            foreach (var dependent in _dependents.GetValueOrDefault(key) ?? [])
            {
                if (Merge(effects, dependent, effect, effect.Reason))
                    changedKeys.Add(dependent);
            }
        }
    }

    /// <summary>The keys of the computed names that may turn out to be this one.</summary>
    /// <param name="mayBeNew">The name may be that of a table which the catalog did not have.</param>
    private ulong[] GetComputedKeys(ulong key, bool mayBeNew)
    {
        var use = NameKey.GetUse(key);
        return use is not (NameUse.Read or NameUse.Write) ? []
            : mayBeNew || _tableKeys.Contains(NameKey.WithUse(key, NameUse.Call))
                ? [NameKey.WithUse(NameKey.AnyName, use), NameKey.WithUse(NameKey.AnyTable, use)]
            : [NameKey.WithUse(NameKey.AnyName, use)];
    }

    /// <summary>The other keys under which texts use the same object.</summary>
    /// <param name="isChange">A client has changed the object, and a short key may then mean any of its names.</param>
    private ulong[] GetOtherKeys(ulong key, bool isChange)
    {
        var keys = NameKey.IsType(key) ? GetTypeNameKeys(key) : [];
        return NameKey.Shorten(key) != key ? [.. keys, NameKey.Shorten(key)]
            : isChange && _wholeKeys.Contains(key) ? [.. keys, .. _wholeKeys[key]]
            : keys;
    }

    /// <summary>The keys under which texts mention a type: its name, and that of its array.</summary>
    private ulong[] GetTypeNameKeys(ulong key)
    {
        var name = _namesByKey.GetValueOrDefault(NameKey.WithUse(key, NameUse.Call));
        return
        [
            NameKey.WithUse(key, NameUse.Read),
            NameKey.WithUse(name is null ? key : NameKey.From($"_{name}", HasWholeKeys), NameUse.Read),
        ];
    }

    /// <summary>Adds an effect to a name. True if that has changed anything.</summary>
    private bool Merge(IDictionary<ulong, NameEffect> effects, ulong key, NameEffect effect, string? description)
    {
        var current = Find(effects, key);
        var merged = current.Merge(RestrictEffect(key, effect), description);
        if (ReferenceEquals(merged, current))
            return false;

        effects[key] = merged = WithReason(key, merged);
        if (_reserve is not null)
            Grow(merged.SizeInBytes - (ReferenceEquals(current, NameEffect.None) ? 0 : current.SizeInBytes));

        return true;
    }

    /// <summary>The part of an effect that counts for this name.</summary>
    private NameEffect RestrictEffect(ulong key, NameEffect effect)
    {
        var (effects, traits) = (effect.Effects, effect.Traits & SqlTraits.Inherited);
        if ((traits & SqlTraits.ChangesSchema) != 0)
            traits |= SqlTraits.CalledCodeWrites;

        if (key is NameKey.EveryStatement or NameKey.SchemaChange)
            effects &= ~StateEffects.ChangesScope;

        if (key is NameKey.EveryStatement or NameKey.SchemaChange || NameKey.IsComputed(key))
            effects = (effects & SevereEffects) == 0 ? effects : (effects & ~SevereEffects) | StateEffects.Unknown;

        // Without effects, a table matters only to standbys, or if reading it writes or sets. Otherwise every statement
        // would be searched for it.
        traits &=
            SqlTraits.Compiled
            | SqlTraits.SetsComputedValue
            | SqlTraits.ContinuesAfterReset
            | NameKey.GetUse(key) switch
            {
                NameUse.Call => traits,
                NameUse.Read => _routesReads ? traits : SqlTraits.CalledCodeWrites | SqlTraits.CalledCodeSetsLocal,
                _ => key == NameKey.EveryStatement || NameKey.IsType(key) ? SqlTraits.CalledCodeWrites : SqlTraits.None,
            };

        if (_harmlessFunctions.Contains(key))
            effects &= StateEffects.ChangesScope | StateEffects.ReadsCurrval;

        if (_readFunctions.Contains(key))
            traits &= ~HostDependentNames.Traits;

        var definitions = TaintedCode.KeepTested(effect.Definitions);
        return effects == effect.Effects && traits == effect.Traits && definitions == effect.Definitions
            ? effect
            : new NameEffect(
                effects,
                traits,
                (effects & StateEffects.Settings) == 0 ? [] : effect.Settings,
                effect.Description
            )
            {
                Libraries = (effects & StateEffects.LoadsLibrary) == 0 ? [] : effect.Libraries,
                Definitions = definitions,
            };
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
            NameKey.IsComputed(key) ? "runs dynamic SQL on any table"
            : key == NameKey.EveryStatement ? "may use an operator, a cast or a domain"
            : key == NameKey.SchemaChange ? "fires an event trigger"
            : NameKey.IsType(key) ? $"uses the type {name}"
            : NameKey.GetUse(key) == NameUse.Call ? $"calls {name}"
            : NameKey.GetUse(key) == NameUse.Read ? $"uses {name}"
            : $"writes to {name}"
        );
    }
}
