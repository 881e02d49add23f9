using System.Collections.Concurrent;

namespace Dcp.Server.Sql;

/// <summary>
/// The functions, views and tables of one database at one moment, with the effects of their use. Facts of a text hold
/// as long as this is the database's present object: every change makes a new one. Any thread.
/// </summary>
internal sealed class KnownNames
{
    private readonly SchemaGraph? _graph;
    private readonly Dictionary<ulong, NameEffect> _effects;
    private readonly BuiltIns _builtIns;

    /// <summary>Names before parentheses that are no functions; null if no unknown name is taken for one.</summary>
    private readonly IReadOnlySet<ulong>? _absent;

    /// <summary>
    /// The effects of names that clients have changed since the catalogue was read; null if none has.
    /// </summary>
    private readonly ConcurrentDictionary<ulong, NameEffect>? _touched;

    /// <param name="absent">Names that were called before the catalogue was read, and are not in it.</param>
    internal KnownNames(
        SchemaGraph graph,
        BuiltIns builtIns,
        IReadOnlySet<ulong>? absent,
        bool routesReads,
        CustomNames custom
    )
        : this(graph.Effects, routesReads, custom)
    {
        (_graph, _builtIns, _absent) = (graph, builtIns, absent);
        foreach (var name in graph.Effects.Values.SelectMany(effect => effect.Settings))
            custom.AddOfFunction(name);
    }

    private KnownNames(Dictionary<ulong, NameEffect> effects, bool routesReads, CustomNames? custom)
    {
        _effects = effects;
        _builtIns = BuiltIns.Least;
        RoutesReads = routesReads;
        Custom = custom;
        foreach (var key in effects.Keys)
            Note(key);
    }

    private KnownNames(KnownNames other)
    {
        (_graph, _effects, _builtIns, _absent) = (other._graph, other._effects, other._builtIns, other._absent);
        _touched = other._touched ?? new();
        (HasReads, HasWrites, RoutesReads, Custom) = (other.HasReads, other.HasWrites, other.RoutesReads, other.Custom);
    }

    /// <summary>
    /// The mere mention of some name may have an effect, so every name in a text has to be looked up.
    /// </summary>
    internal bool HasReads { get; private set; }

    /// <summary>The same for statements that write.</summary>
    internal bool HasWrites { get; private set; }

    /// <summary>Facts say whether a standby may run a text.</summary>
    internal bool RoutesReads { get; }

    /// <summary>The list to which texts add the custom settings that they name.</summary>
    internal CustomNames? Custom { get; }

    /// <inheritdoc cref="BuiltIns.Settings"/>
    internal string[]? Settings => _builtIns.Settings;

    internal RecentFacts Recent { get; } = new();

    /// <summary>Names for clients whose session is not followed: only a text's own statements count.</summary>
    internal static KnownNames Bare { get; } = Trusting(null, routesReads: false);

    /// <summary>Names for a database in which no function, view or table has an effect.</summary>
    internal static KnownNames Trusting(CustomNames? custom, bool routesReads) => new([], routesReads, custom);

    /// <summary>Names for a database whose catalogue is not read: every statement may do anything.</summary>
    internal static KnownNames Unread(CustomNames custom)
    {
        NameEffect all = new(StateEffects.Unknown, TextTraits.Primary | TextTraits.Draws, "dcp has not read");
        Dictionary<ulong, NameEffect> effects = new() { [NameKey.Everything] = all.By("depends on the catalog") };
        foreach (var (name, extension) in BuiltIns.Lasting)
            effects[NameKey.Of(name)] = BuiltIns.Declared(name, true, "", extension).By($"calls {name}");

        return new KnownNames(effects, routesReads: true, custom);
    }

    /// <inheritdoc cref="BuiltIns.NeedsPrivilege"/>
    internal bool NeedsPrivilege(string setting) => _builtIns.NeedsPrivilege(setting);

    /// <inheritdoc cref="BuiltIns.IsPlaceholder"/>
    internal bool IsPlaceholder(string setting) => _builtIns.IsPlaceholder(setting);

    /// <summary>The database may refuse a value today that it has accepted from the same user before.</summary>
    internal bool IsCheckedPerSession(string setting) => SettingNames.NamesObject(setting) || NeedsPrivilege(setting);

    /// <summary>The effect of a name; null if the database has no such function, or no such table with one.</summary>
    internal NameEffect? Find(ulong key)
    {
        var known = _effects.TryGetValue(key, out var own) ? own : _builtIns.Find(key);
        if (_touched is null || !_touched.TryGetValue(key, out var touched))
            return known;

        return known is null || ReferenceEquals(known, NameEffect.None)
            ? touched
            : (known.Why is null ? touched : known) with
            {
                Effects = known.Effects | touched.Effects,
                Traits = known.Traits | touched.Traits,
                Settings = known.Settings,
            };
    }

    /// <summary>The database has a function of its own with this key.</summary>
    internal bool Defines(ulong key) => _effects.ContainsKey(key) || _touched?.ContainsKey(key) == true;

    /// <summary>A name that <see cref="Find"/> does not know is no function, and not merely a new one.</summary>
    internal bool Lacks(ulong key) => _absent is null || _absent.Contains(key);

    /// <summary>
    /// These names together with a change that the catalogue does not have yet. One thread at a time.
    /// </summary>
    internal KnownNames With(SchemaChange change)
    {
        if (_graph is null || (change.Effects == StateEffects.None && !change.IsOfFunction))
            return this;

        KnownNames names = new(this);
        var traits = change.IsOfFunction ? HostNames.Traits | TextTraits.Draws : TextTraits.None;
        NameEffect effect = new(change.Effects, traits, change.Effects == 0 ? null : "has just been changed");

        foreach (var target in change.Targets)
        {
            _graph.Add(names._touched!, target, effect);
            if (target != NameKey.Everything && change.Effects != StateEffects.None)
                _graph.Add(names._touched!, NameKey.For(target, NameUse.Read), effect);
        }

        // Tables that use a harmless function are only affected if the function matters to standbys.
        if (change.Effects != StateEffects.None || RoutesReads)
            names.HasReads = names.HasWrites = true;

        return names;
    }

    private void Note(ulong key)
    {
        HasReads |= key == NameKey.Everything || NameKey.UseOf(key) == NameUse.Read;
        HasWrites |= HasReads || NameKey.UseOf(key) == NameUse.Write;
    }
}
