using System.Collections.Concurrent;
using System.Text;
using System.Text.RegularExpressions;

namespace Dcp.Server.Sql;

/// <summary>
/// Finds the sequences that a text may advance, through defaults, identity columns, triggers and functions. It follows
/// the edges of a <see cref="SchemaGraph"/> on demand, because most pools never ask. Any thread, once it is built.
/// </summary>
internal sealed partial class SequenceIndex
{
    private const uint NextvalOid = 1574;
    private static readonly uint[] s_setvalOids = [1576, 1765];
    private static readonly SequenceSet s_anySetval = new([], IsOpen: true, MayCallSetval: true);

    private readonly Lazy<ILookup<ulong, ulong>> _dependencies;
    private readonly ILookup<ulong, uint> _oidsByName;
    private readonly HashSet<ulong> _tableKeys;
    private readonly Dictionary<uint, SequenceCaching> _cachingByOid = [];

    /// <summary>The sequences of each table's defaults and identity columns, by its key for writing.</summary>
    private readonly Dictionary<ulong, SequenceSet?> _defaults = [];

    /// <summary>The sequences that the code of each name advances itself.</summary>
    private readonly Dictionary<ulong, SequenceSet?> _calls = [];

    /// <summary>The edges of foreign keys, whose actions insert nothing.</summary>
    private readonly HashSet<(ulong Parent, ulong Child)> _cascades = [];

    private readonly ConcurrentDictionary<(ulong Key, bool UsesDefaults), SequenceSet?> _closures = new();

    /// <param name="dependents">The graph's edges, which need to be complete only at the first question.</param>
    internal SequenceIndex(SchemaRows rows, Dictionary<ulong, List<ulong>> dependents, HashSet<ulong> tableKeys)
    {
        _dependencies = new(() =>
            dependents
                .SelectMany(edges => edges.Value, (edges, dependent) => (edges.Key, dependent))
                .ToLookup(edge => edge.dependent, edge => edge.Key)
        );
        _tableKeys = tableKeys;
        _oidsByName = rows.SequenceNames.ToLookup(name => name.Key, name => name.Oid);
        _calls[NameKey.WithUse(NameKey.AnyName, NameUse.Write)] = SequenceSet.Any;
        _calls[NameKey.WithUse(NameKey.AnyTable, NameUse.Write)] = SequenceSet.Any;
        var children = rows.Links.Where(link => link.Role == LinkRole.View).ToLookup(link => link.OwnerOid);
        foreach (var sequence in rows.Sequences)
        {
            if (sequence.Caching != SequenceCaching.None)
                _cachingByOid[sequence.Oid] = sequence.Caching;

            // Partitions share their parent's identity column.
            for (Stack<uint> tables = new([sequence.IdentityTableOid]); tables.TryPop(out var oid); )
            {
                if (rows.GetRelation(oid) is { } table)
                    Add(_defaults, NameKey.WithUse(table.Key, NameUse.Write), new([sequence.Oid]));
                foreach (var child in children[oid].SelectMany(link => link.Dependencies.RelationOids))
                    tables.Push(child);
            }
        }

        Caching = GetCaching(_cachingByOid.Keys);
        HasDeferredTriggers = rows.Links.Any(link => link.Role == LinkRole.DeferredTrigger);
    }

    /// <summary>The highest value among all sequences.</summary>
    internal SequenceCaching Caching { get; }

    /// <summary>A commit may advance a sequence.</summary>
    internal bool HasDeferredTriggers { get; }

    internal IEnumerable<uint> AllOids => _oidsByName.SelectMany(oids => oids);

    internal SequenceCaching GetCaching(IEnumerable<uint> oids) =>
        oids.Select(oid => _cachingByOid.GetValueOrDefault(oid)).DefaultIfEmpty().Max();

    /// <summary>Lists the calls of nextval and setval in a text, also within its strings.</summary>
    internal static (ulong NameKey, bool IsSetval)[] FindAdvances(string text) =>
        [
            .. from call in AdvancePattern().Matches(text)
            let name = call.Groups["name"]
            select (name.Success ? NameKey.From(name.Value) : NameKey.AnyName, call.Groups["set"].Success),
        ];

    internal void AddFunction(ulong key, SchemaRows.Function function) =>
        Add(
            _calls,
            key,
            (function.DirectEffect.Effects & StateEffects.Unknown) != 0
                ? SequenceSet.Any
                : Resolve(function.SequenceAdvances)
        );

    internal void AddExpression(ulong key, ObjectIds objects)
    {
        if (objects.FunctionOids.ContainsAny(s_setvalOids))
            Add(_calls, key, s_anySetval);
        else if (objects.SequenceOids.Length > 0)
            Add(_defaults, key, new(objects.SequenceOids));
        else if (objects.FunctionOids.Contains(NextvalOid))
            Add(_calls, key, SequenceSet.Any);
    }

    internal void AddCascade(ulong parentKey, ulong childKey) => _cascades.Add((parentKey, childKey));

    /// <summary>The sequences that a text may advance; null if there are none.</summary>
    /// <param name="index">Null if the catalog is unknown or out of date.</param>
    internal static SequenceSet? Find(SequenceIndex? index, ReadOnlySpan<byte> sql, LexerRules rules)
    {
        SequenceSet? found = null;
        var (isFirst, writes, usesDefaults, isAtTarget, hasAdvance) = (true, false, false, false, false);
        HashSet<(ulong Key, bool MayBeWritten, bool IsTarget)> names = [];
        for (SqlLexer lexer = new(sql, rules); lexer.Read(); isFirst = lexer.IsStatementEnd)
        {
            if (!lexer.IsName || lexer.NextByte == '.')
                continue;

            var key = NameKey.From(lexer.Token);
            var isBlock = isFirst && lexer.Is("do"u8);
            if (index is null || isBlock || (isAtTarget && !index._tableKeys.Contains(key)))
                found = SequenceSet.Any;

            writes &= !isFirst;
            names.Add((key, writes, isAtTarget));
            isAtTarget = lexer.Is("into"u8);
            usesDefaults |= lexer.Is("default"u8) || lexer.Is("copy"u8);
            writes |= usesDefaults || Keywords.Classify(key) == Keyword.Write || lexer.Is("truncate"u8) || isAtTarget;
            hasAdvance |= isBlock || lexer.IsNamed("nextval"u8) || lexer.IsNamed("setval"u8);
        }

        if (index is null)
            return hasAdvance ? s_anySetval : found;

        if (hasAdvance)
            found = SequenceSet.Union(found, index.Resolve(FindAdvances(Encoding.UTF8.GetString(sql))));

        foreach (var (key, mayBeWritten, isTarget) in names)
        {
            for (var use = NameUse.Call; use <= NameUse.Type; use++)
            {
                if (mayBeWritten || use != NameUse.Write)
                    found = SequenceSet.Union(
                        found,
                        index.GetClosure(NameKey.WithUse(key, use), usesDefaults || isTarget)
                    );
            }
        }

        // The table may have a default that the catalog does not have yet, which lastval would show.
        return found ?? (usesDefaults || names.Any(name => name.IsTarget) ? SequenceSet.Empty : null);
    }

    private static void Add(Dictionary<ulong, SequenceSet?> sets, ulong key, SequenceSet? set)
    {
        if (set is not null)
            sets[key] = SequenceSet.Union(sets.GetValueOrDefault(key), set);
    }

    private SequenceSet? Resolve((ulong NameKey, bool IsSetval)[] advances) =>
        advances.Aggregate((SequenceSet?)null, (found, call) =>
            SequenceSet.Union(
                found,
                new([.. _oidsByName[call.NameKey]], !_oidsByName.Contains(call.NameKey), call.IsSetval)
            )
        );

    private SequenceSet? GetClosure(ulong key, bool usesDefaults) =>
        _dependencies.Value.Contains(key) || _defaults.ContainsKey(key) || _calls.ContainsKey(key)
            ? _closures.GetOrAdd((key, usesDefaults), ComputeClosure)
            : null;

    private SequenceSet? ComputeClosure((ulong Key, bool UsesDefaults) start)
    {
        SequenceSet? found = null;
        HashSet<(ulong, bool)> seen = [];
        for (Stack<(ulong Key, bool UsesDefaults)> open = new([start]); open.TryPop(out var node); )
        {
            if (!seen.Add(node))
                continue;

            found = SequenceSet.Union(found, _calls.GetValueOrDefault(node.Key));
            if (node.UsesDefaults)
                found = SequenceSet.Union(found, _defaults.GetValueOrDefault(node.Key));

            // A column's domain may have a default.
            if (NameKey.GetUse(node.Key) == NameUse.Write)
                open.Push((NameKey.WithUse(node.Key, NameUse.Type), true));

            foreach (var key in _dependencies.Value[node.Key])
                open.Push((key, !_cascades.Contains((node.Key, key))));
        }

        return found;
    }

    [GeneratedRegex(
        """\b(?:next|(?<set>set))val\b(?:\s*\(\s*'+(?:[\w"]+\.)*"?(?<name>\w+)"?'+(?:::+\w+)*\s*[,)])?""",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex AdvancePattern();
}
