namespace Dcp.Server.Sql;

/// <summary>
/// The names of a database with the names that use each, and the effects that follow from that: a function has those of
/// the functions that it calls, a table those of its triggers. Immutable once it is built. Any thread.
/// </summary>
internal sealed class SchemaGraph
{
    /// <summary>A statement that may reach such an effect by chance neither keeps nor closes its server.</summary>
    private const StateEffects Drastic = StateEffects.Lasts | StateEffects.Keeps | StateEffects.HiddenName;

    /// <summary>PostgreSQL's tables have lower ids, and its views this one or higher.</summary>
    private const uint FirstSystemView = 10_000;

    private static readonly NameEffect s_ofHost = new(StateEffects.None, HostNames.Traits);

    private readonly Dictionary<ulong, List<ulong>> _users = [];
    private readonly Dictionary<ulong, string> _names = [];
    private readonly HashSet<ulong> _harmless;
    private readonly HashSet<ulong> _reading;
    private readonly bool _routesReads;

    internal SchemaGraph(SchemaRows rows, BuiltIns builtIns, Declarations declarations)
    {
        _harmless = Declarations.KeysOf(declarations.Harmless);
        _reading = Declarations.KeysOf(declarations.Reading);
        _routesReads = declarations.RoutesReads;
        HashSet<(ulong, ulong[])> seen = [];
        foreach (var function in rows.Functions)
        {
            _names[function.Key] = function.Name;
            var own = builtIns.Find(function.Key)?.With(function.Own, function.Own.Does) ?? function.Own;
            Effects.TryAdd(function.Key, Keywords.Of(function.Key) > Keyword.Then ? own with { } : NameEffect.None);
            Merge(Effects, function.Key, own, own.Does);
            foreach (var name in seen.Add((function.Key, function.Names)) ? function.Names : [])
                Connect(name, function.Key, builtIns.Find(name));

            Connect(rows, builtIns, function.Runs, function.Key, writes: true);
            if (function.IsOfRow)
                Connect(function.Key, NameKey.For(function.Key, NameUse.Read));
        }

        foreach (var relation in _routesReads ? rows.Relations.Where(relation => relation.IsOfHost) : [])
            Merge(Effects, NameKey.For(relation.Key, NameUse.Read), s_ofHost, null);

        foreach (var link in rows.Links)
            Connect(rows, builtIns, link);

        foreach (var key in Declarations.KeysOf(declarations.Writing))
            Effects[key] = Find(Effects, key).With(new(StateEffects.None, HostNames.Traits | TextTraits.Draws), null);

        foreach (var key in _harmless.Concat(_reading))
            Effects.TryAdd(key, Limited(key, builtIns.Find(key) ?? NameEffect.None));

        Spread(Effects, [.. Effects.Keys]);
    }

    /// <summary>The effects of all functions, and of the other names that have any.</summary>
    internal Dictionary<ulong, NameEffect> Effects { get; } = [];

    /// <summary>Gives a name an effect, and with it all names that use it.</summary>
    internal void Add(IDictionary<ulong, NameEffect> effects, ulong key, NameEffect effect)
    {
        if (Merge(effects, key, effect, effect.Does))
            Spread(effects, [key]);
    }

    private static NameEffect Find(IDictionary<ulong, NameEffect> effects, ulong key) =>
        effects.TryGetValue(key, out var effect) ? effect : NameEffect.None;

    private void Connect(SchemaRows rows, BuiltIns builtIns, SchemaRows.Link link)
    {
        if (link.Role is 'e' or 'o' or 'd' or 'c')
        {
            // Operators and casts in C do nothing but return a value.
            var isInC =
                link is { Role: 'o', Runs.Functions: [var id] } && rows.FunctionOf(id) is null or { IsInC: true };
            var user =
                link.Role == 'c' ? rows.FunctionOf(link.Owner)?.Key
                : link.Role == 'd' ? NameKey.SchemaChange
                : NameKey.Everything;
            if (!isInC && user is { } key)
                Connect(rows, builtIns, link.Runs, key, writes: false);
        }
        else if (rows.RelationOf(link.Owner) is { } owner)
        {
            _names[owner.Key] = owner.Name;
            var isByWriting = link.Role == 'w' || owner.IsMaterialized;
            var write = NameKey.For(owner.Key, NameUse.Write);
            Connect(
                rows,
                builtIns,
                link.Runs,
                isByWriting ? write : NameKey.For(owner.Key, NameUse.Read),
                link.Role == 'w'
            );
            if (link.Role == 'v')
                Connect(rows, builtIns, link.Runs with { Functions = [] }, write, writes: true);
        }
    }

    private void Connect(SchemaRows rows, BuiltIns builtIns, SchemaRows.Uses uses, ulong user, bool writes)
    {
        foreach (var id in uses.Functions)
        {
            if (rows.FunctionOf(id) is { } function)
                Connect(function.Key, user);
            else if (builtIns.Find(id) is { } effect)
                Merge(Effects, user, effect, effect.Why);
        }

        foreach (var id in uses.Relations)
        {
            // Writing to pg_settings sets settings, also through a view.
            if (rows.RelationOf(id) is not { } relation)
            {
                if (writes && id == builtIns.SettingsView)
                    Merge(Effects, user, new NameEffect(StateEffects.Unknown), "may update pg_settings");

                // Most of PostgreSQL's own views describe the host.
                if (_routesReads && id >= FirstSystemView)
                    Merge(Effects, user, s_ofHost, null);

                continue;
            }

            Connect(NameKey.For(relation.Key, NameUse.Read), user);
            if (writes)
                Connect(NameKey.For(relation.Key, NameUse.Write), user);
        }
    }

    /// <param name="builtIn">The effect of the used name if it is one of PostgreSQL's functions.</param>
    private void Connect(ulong used, ulong user, NameEffect? builtIn = null)
    {
        if (builtIn is not null && !_harmless.Contains(used))
            Merge(Effects, user, builtIn, builtIn.Why);

        if (!_users.TryGetValue(used, out var users))
            _users[used] = users = new(1);

        if (used != user && used != NameKey.Everything && (users.Count == 0 || users[^1] != user))
            users.Add(user);
    }

    private void Spread(IDictionary<ulong, NameEffect> effects, List<ulong> changed)
    {
        for (var i = 0; i < changed.Count; i++)
        {
            var key = changed[i];
            var effect = Find(effects, key);
            var any = NameKey.For(NameKey.AnyTable, NameKey.UseOf(key));
            if (NameKey.UseOf(key) is NameUse.Read or NameUse.Write && Merge(effects, any, effect, effect.Why))
                changed.Add(any);

            foreach (var user in _users.GetValueOrDefault(key) ?? [])
            {
                if (Merge(effects, user, effect, effect.Why))
                    changed.Add(user);
            }
        }
    }

    /// <summary>Adds an effect to a name. True if that has changed anything.</summary>
    private bool Merge(IDictionary<ulong, NameEffect> effects, ulong key, NameEffect effect, string? does)
    {
        var known = Find(effects, key);
        var both = known.With(Limited(key, effect), does);
        if (!ReferenceEquals(both, known))
            effects[key] = Explained(key, both);

        return !ReferenceEquals(both, known);
    }

    /// <summary>The part of an effect that counts for this name.</summary>
    private NameEffect Limited(ulong key, NameEffect effect)
    {
        var (effects, traits) = (effect.Effects & ~StateEffects.Recalls, effect.Traits & TextTraits.Inherited);
        if (key is NameKey.Everything or NameKey.SchemaChange)
            (effects, traits) = (effects & ~StateEffects.Rescopes, TextTraits.None);

        if (key is NameKey.Everything or NameKey.SchemaChange || NameKey.For(key, NameUse.Call) == NameKey.AnyTable)
            effects = (effects & Drastic) == 0 ? effects : (effects & ~Drastic) | StateEffects.Unknown;

        // Without effects, a table matters only to standbys, or if reading it writes or sets. Otherwise every statement
        // would be searched for it.
        if (NameKey.UseOf(key) != NameUse.Call && (NameKey.UseOf(key) != NameUse.Read || !_routesReads))
            traits &=
                NameKey.UseOf(key) == NameUse.Read
                    ? TextTraits.CodeWrites | TextTraits.CodeSetsLocally
                    : TextTraits.None;

        if (_harmless.Contains(key))
            effects &= StateEffects.Rescopes;

        if (_reading.Contains(key))
            traits &= ~HostNames.Traits;

        return effects == effect.Effects && traits == effect.Traits
            ? effect
            : new NameEffect(
                effects,
                traits,
                (effects & StateEffects.Settings) == 0 ? [] : effect.Settings,
                effect.Does
            );
    }

    private NameEffect Explained(ulong key, NameEffect effect)
    {
        if (effect.Does is null)
            return effect;

        var name = _names.GetValueOrDefault(
            NameKey.For(key, NameUse.Call),
            NameKey.UseOf(key) == NameUse.Call ? "a new function" : "a table"
        );
        return effect.By(
            NameKey.For(key, NameUse.Call) == NameKey.AnyTable ? "runs dynamic SQL on any table"
            : key == NameKey.Everything ? "may use an operator, a cast or a domain"
            : key == NameKey.SchemaChange ? "fires an event trigger"
            : NameKey.UseOf(key) == NameUse.Call ? $"calls {name}"
            : NameKey.UseOf(key) == NameUse.Read ? $"uses {name}"
            : $"writes to {name}"
        );
    }
}
