using System.Collections.Concurrent;

namespace Dcp.Server.Sql;

/// <summary>
/// The functions, views and tables of one database at one moment, with the effects of their use. The analysis of a text
/// holds as long as this is the database's current object: every change makes a new one. Any thread.
/// </summary>
internal sealed class SchemaEffects
{
    private readonly SchemaGraph? _graph;
    private readonly Dictionary<ulong, NameEffect> _effects;
    private readonly BuiltIns _builtIns;

    /// <summary>
    /// Names before parentheses that are not functions; null if no unknown name counts as a function.
    /// </summary>
    private readonly IReadOnlySet<ulong>? _nonFunctionKeys;

    /// <summary>
    /// The effects of names that clients have changed since the catalog was read; null if none has. Those clients may
    /// have any encoding, so the short keys count.
    /// </summary>
    private readonly ConcurrentDictionary<ulong, NameEffect>? _changedEffects;

    /// <param name="nonFunctionKeys">Names that were called before the catalog was read, and are not in it.</param>
    internal SchemaEffects(
        SchemaGraph graph,
        BuiltIns builtIns,
        IReadOnlySet<ulong>? nonFunctionKeys,
        bool routesReads,
        CustomSettingNames customSettings
    )
        : this(graph.Effects, routesReads, customSettings)
    {
        (_graph, _builtIns, _nonFunctionKeys) = (graph, builtIns, nonFunctionKeys);
        SettingContexts = builtIns.SettingContexts;
        customSettings.ApplyCatalog(
            [.. graph.Effects.Values.SelectMany(effect => effect.Settings).Distinct()],
            [.. graph.MentionedSettings.Where(IsPlaceholder)]
        );
    }

    private SchemaEffects(
        Dictionary<ulong, NameEffect> effects,
        bool routesReads,
        CustomSettingNames? customSettings,
        IReadOnlySet<ulong>? nonFunctionKeys = null
    )
    {
        (_effects, _nonFunctionKeys) = (effects, nonFunctionKeys);
        _builtIns = BuiltIns.Minimal;
        RoutesReads = routesReads;
        CustomSettings = customSettings;
        NameFilter = new(effects.Keys);
        foreach (var (key, effect) in effects)
        {
            UpdateFlags(key);
            CompiledTraits |= effect.Traits & SqlTraits.Compiled;
        }
    }

    private SchemaEffects(SchemaEffects other)
    {
        (_graph, _effects, _builtIns, _nonFunctionKeys) = (
            other._graph,
            other._effects,
            other._builtIns,
            other._nonFunctionKeys
        );
        (_changedEffects, CompiledTraits) = (other._changedEffects ?? new(), other.CompiledTraits);
        (SettingContexts, NameFilter) = (other.SettingContexts, other.NameFilter);
        (HasReadEffects, HasWriteEffects, RoutesReads, CustomSettings) = (
            other.HasReadEffects,
            other.HasWriteEffects,
            other.RoutesReads,
            other.CustomSettings
        );
    }

    /// <summary>
    /// The mere mention of some name may have an effect, so every name in a text has to be looked up.
    /// </summary>
    internal bool HasReadEffects { get; private set; }

    /// <summary>Writing to some table may have an effect, so every name in a write has to be looked up.</summary>
    internal bool HasWriteEffects { get; private set; }

    internal NameFilter NameFilter { get; private init; }

    /// <summary>The <see cref="SqlTraits.Compiled"/> traits of all names, any of which unknown code may use.</summary>
    internal SqlTraits CompiledTraits { get; private set; }

    /// <summary>The analysis says whether a standby may run a text.</summary>
    internal bool RoutesReads { get; }

    /// <summary>The list to which texts add the custom settings that they name.</summary>
    internal CustomSettingNames? CustomSettings { get; }

    /// <inheritdoc cref="BuiltIns.ChangeableSettings"/>
    internal string[]? ChangeableSettings => _builtIns.ChangeableSettings;

    internal SettingContexts SettingContexts { get; private init; } = SettingContexts.Unknown;

    internal bool HasCatalog => _graph is not null;

    /// <inheritdoc cref="SchemaRows.HasWholeKeys"/>
    internal bool HasWholeKeys => _graph is { HasWholeKeys: true };

    internal bool HasForeignTables => _graph is { HasForeignTables: true };

    /// <summary>Null if the catalog has not been read.</summary>
    internal SequenceCatalog? Sequences => _graph?.Sequences;

    /// <summary>The number of names that have an effect.</summary>
    internal int NameCount => _effects.Count;

    /// <inheritdoc cref="SchemaGraph.HiddenCallers"/>
    internal HiddenCallers? HiddenCallers => _graph?.HiddenCallers;

    /// <inheritdoc cref="SchemaGraph.ResettingCode"/>
    internal ResettingCode? ResettingCode => _graph?.ResettingCode;

    internal SqlAnalysisCache AnalysisCache { get; } = new();

    /// <summary>Texts get an <see cref="ObservedAnalysis"/>.</summary>
    internal bool IsForObserving { get; private init; }

    /// <summary>This schema for clients whose treatment it must not change.</summary>
    internal SchemaEffects ForObserving() => new(this) { IsForObserving = true };

    /// <summary>The schema for clients whose session is not tracked: only a text's own statements count.</summary>
    internal static SchemaEffects Untracked { get; } = CreateEmpty(null, routesReads: false);

    /// <summary>Creates the schema of a database in which no function, view or table has an effect.</summary>
    internal static SchemaEffects CreateEmpty(CustomSettingNames? customSettings, bool routesReads) =>
        new([], routesReads, customSettings);

    /// <summary>
    /// Creates the schema of a database whose catalog has not been read: every statement may do anything.
    /// </summary>
    internal static SchemaEffects CreateUnknown(CustomSettingNames customSettings)
    {
        NameEffect unknownEffect = new(
            StateEffects.Unknown,
            SqlTraits.RequiresPrimary | SqlTraits.UsesSequence | SqlTraits.PutsSessionInPlan,
            "dcp has not read"
        );
        Dictionary<ulong, NameEffect> effects = new()
        {
            [NameKey.EveryStatement] = unknownEffect.WithUsage("depends on the catalog"),
        };
        foreach (var (name, extension) in BuiltIns.PermanentFunctions)
            effects[NameKey.From(name)] = BuiltIns.InferEffect(name, true, "", extension).WithUsage($"calls {name}");

        return new SchemaEffects(effects, routesReads: true, customSettings, new HashSet<ulong>());
    }

    internal SchemaEffects WithSettingContexts(SettingContexts contexts) => new(this) { SettingContexts = contexts };

    /// <inheritdoc cref="SettingContexts.NeedsPrivilege"/>
    internal bool NeedsPrivilege(string setting) => SettingContexts.NeedsPrivilege(setting);

    /// <inheritdoc cref="SettingContexts.IsPlaceholder"/>
    internal bool IsPlaceholder(string setting) => SettingContexts.IsPlaceholder(setting);

    /// <summary>The database may reject a value today that it has accepted from the same user before.</summary>
    internal bool IsCheckedPerSession(string setting) =>
        SettingNames.ReferencesObject(setting) || NeedsPrivilege(setting);

    /// <summary>The effect of a name; null if the database has no such function, or no such table with one.</summary>
    internal NameEffect? Find(ulong key)
    {
        var loadedEffect = _effects.TryGetValue(key, out var userDefined) ? userDefined : _builtIns.Find(key);
        if (_changedEffects is null || !_changedEffects.TryGetValue(NameKey.Shorten(key), out var changedEffect))
            return loadedEffect;

        return loadedEffect is null || ReferenceEquals(loadedEffect, NameEffect.None)
            ? changedEffect
            : (loadedEffect.Reason is null ? changedEffect : loadedEffect) with
            {
                Effects = loadedEffect.Effects | changedEffect.Effects,
                Traits = loadedEffect.Traits | changedEffect.Traits,
                Settings = loadedEffect.Settings,
                Definitions = loadedEffect.Definitions,
            };
    }

    /// <summary>
    /// The effects that names have here and lacked in the older schema, so that their callers may have left state
    /// unnoticed. A call of a function that was missing there counted as unknown code.
    /// </summary>
    internal StateEffects GetGainedEffects(SchemaEffects older)
    {
        var gained = StateEffects.None;
        foreach (var (key, effect) in _effects.Where(entry => (entry.Value.Effects & ~StateEffects.Transient) != 0))
        {
            var old = older.Find(key)?.Effects;
            if (
                (old is not null || NameKey.GetUse(key) != NameUse.Call)
                && ((old ?? default) & StateEffects.Unknown) == 0
            )
                gained |= effect.Effects & ~(StateEffects.Transient | (old ?? default));
        }

        return gained;
    }

    /// <inheritdoc cref="SchemaGraph.FindType"/>
    internal ulong? FindType(uint id) => HasReadEffects ? _graph?.FindType(id) : null;

    /// <summary>The database has a function of its own with this key.</summary>
    internal bool Defines(ulong key) => _effects.ContainsKey(key) || _changedEffects?.ContainsKey(key) == true;

    /// <summary>A name that <see cref="Find"/> does not know is certainly not a function, not even a new one.</summary>
    internal bool IsKnownNonFunction(ulong key) => _nonFunctionKeys is null || _nonFunctionKeys.Contains(key);

    /// <summary>
    /// This schema together with a change that the catalog does not have yet. One thread at a time.
    /// </summary>
    internal SchemaEffects With(SchemaChange change)
    {
        var hasEffect = change.Effects != StateEffects.None || change.Traits != SqlTraits.None;
        if (_graph is null || (!hasEffect && !change.IsFunction))
            return this;

        // A change can reach any number of names, so all are looked up until the catalog has been read again.
        SchemaEffects updated = new(this) { NameFilter = NameFilter.All };
        updated.CompiledTraits |= change.Traits;
        var traits = change.IsFunction ? HostDependentNames.Traits | SqlTraits.UsesSequence : SqlTraits.None;
        NameEffect effect = new(
            change.Effects,
            traits | change.Traits,
            change.Effects == 0 ? null : "has just been changed"
        );

        foreach (var target in change.TargetKeys)
        {
            _graph.AddEffect(updated._changedEffects!, target, effect);
            if (target != NameKey.EveryStatement && hasEffect)
                _graph.AddEffect(updated._changedEffects!, NameKey.WithUse(target, NameUse.Read), effect);
        }

        // Tables that use a harmless function are only affected if the function matters to standbys.
        if (hasEffect || RoutesReads)
            updated.HasReadEffects = updated.HasWriteEffects = true;

        return updated;
    }

    private void UpdateFlags(ulong key)
    {
        HasReadEffects |= key == NameKey.EveryStatement || NameKey.GetUse(key) == NameUse.Read;
        HasWriteEffects |= HasReadEffects || NameKey.GetUse(key) == NameUse.Write;
    }
}

/// <summary>
/// The analysis of the last short texts that had details, so that a driver's reset or a tenant's setting is read once
/// and needs no memory afterwards. Any thread: slots are replaced whole, and an overwritten entry only means that its
/// text is analyzed again.
/// </summary>
internal sealed class SqlAnalysisCache
{
    private const int SlotCount = 256;
    private const int MaxSqlLength = 1024;

    private Entry?[]? _entries;

    internal bool TryFind(ReadOnlySpan<byte> sql, LexerRules rules, out SqlAnalysis analysis)
    {
        var entry = sql.Length <= MaxSqlLength ? _entries?[GetSlot(sql)] : null;
        analysis = entry?.Analysis ?? default;
        return entry is not null && entry.Rules == rules && sql.SequenceEqual(entry.Sql);
    }

    /// <summary>Changes of the schema are not kept: they do not repeat, and may contain passwords.</summary>
    internal void Add(ReadOnlySpan<byte> sql, LexerRules rules, in SqlAnalysis analysis)
    {
        if (analysis.Details is not null && sql.Length <= MaxSqlLength && !analysis.HasAny(SqlTraits.ChangesSchema))
            (_entries ??= new Entry[SlotCount])[GetSlot(sql)] = new Entry(sql.ToArray(), rules, analysis);
    }

    private static int GetSlot(ReadOnlySpan<byte> sql) => StoredFingerprint.ComputeHash(sql) & (SlotCount - 1);

    private sealed record Entry(byte[] Sql, LexerRules Rules, SqlAnalysis Analysis);
}
