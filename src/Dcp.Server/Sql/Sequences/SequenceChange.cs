using System.Collections.Immutable;
using System.Text;

namespace Dcp.Server.Sql;

/// <summary>
/// The ways to a sequence that a CREATE or ALTER may add to its targets. They can only lead through the names in its
/// text, or to a sequence that it creates. Immutable.
/// </summary>
/// <param name="Edges">The names that a use of a target may now use.</param>
/// <param name="Advances">The calls that a use of a target may now make.</param>
/// <param name="DefaultSources">
/// The tables and sequences whose sequences may now be a target's defaults, as may any new one. Null if the defaults
/// stay as they are.
/// </param>
internal sealed record SequenceChange(
    ImmutableHashSet<SequenceNode> Edges,
    ImmutableHashSet<SequenceAdvance> Advances,
    ImmutableHashSet<ulong>? DefaultSources = null
)
{
    /// <summary>A change that dcp cannot read.</summary>
    internal static readonly SequenceChange Unknown = new([], [SequenceAdvance.Any with { IsSetval = true }]);

    [Flags]
    private enum Clauses : byte
    {
        None = 0,

        /// <summary>Code that may insert into the tables that it names, or advance a sequence by itself.</summary>
        Code = 1 << 0,
        NewDefaults = 1 << 1,

        /// <summary>A target gets the defaults of another relation in the text.</summary>
        CopiedDefaults = 1 << 2,
    }

    /// <summary>The statement creates a trigger that may run at a commit.</summary>
    internal bool MayDefer { get; private init; }

    /// <summary>Reads a statement from its first word on. Null if it cannot lead to a sequence.</summary>
    /// <param name="length">The length of the statement after that word.</param>
    /// <param name="usedKeys">The keys of the names that the definition uses, including a function's body.</param>
    /// <param name="isCode">It defines a function, or something else that is neither a table nor part of one.</param>
    internal static SequenceChange? Read(SqlLexer lexer, int length, IEnumerable<ulong> usedKeys, bool isCode)
    {
        // An index can only call IMMUTABLE functions.
        if (lexer.IsFollowedBy("index"u8) || lexer.IsFollowedBy("unique"u8))
            return null;

        var advances = SequenceAdvance.FindAll(Encoding.UTF8.GetString(lexer.Remaining[..length]));
        var (mayDefer, end) = (lexer.IsFollowedBy("constraint"u8), lexer.TokenEnd + length);
        var clauses = isCode ? Clauses.Code : Clauses.None;

        // A write never passes from a foreign key to the table that it references.
        HashSet<ulong> names = [NameKey.AnyName, NameKey.AnyTable];
        for (SqlLexer previous = default; lexer.Kind != SqlTokenKind.End && lexer.TokenStart < end; lexer.Read())
        {
            if (!lexer.IsName || lexer.NextByte == '.')
                continue;

            clauses |= GetClause(lexer, previous);
            if (!previous.Is("references"u8))
                names.Add(NameKey.From(lexer.Token));
            previous = lexer;
        }

        var runsCode = (clauses & Clauses.Code) != 0;
        var edges =
            from key in usedKeys
            where runsCode || names.Contains(NameKey.WithUse(key, NameUse.Call))
            select new SequenceNode(key, UsesDefaults: runsCode);
        var sources = advances.Select(call => call.Key).Concat((clauses & Clauses.CopiedDefaults) != 0 ? names : []);
        var changesDefaults = !isCode && (clauses & ~Clauses.Code) != 0;
        return new(
            [.. edges],
            [.. from call in advances where runsCode || call.Key == NameKey.AnyName select call with { Name = null }],
            changesDefaults ? [.. sources] : null
        )
        {
            MayDefer = mayDefer,
        };
    }

    /// <summary>
    /// Both changes; this object if the other adds nothing, as when each tenant gets the same one. The time depends on
    /// the other's size, because thousands of statements may name one target.
    /// </summary>
    internal SequenceChange Merge(SequenceChange other)
    {
        var (edges, advances) = (Edges.Union(other.Edges), Advances.Union(other.Advances));
        var sources = DefaultSources?.Union(other.DefaultSources ?? []) ?? other.DefaultSources;
        return (edges.Count, advances.Count, sources?.Count) == (Edges.Count, Advances.Count, DefaultSources?.Count)
            ? this
            : new(edges, advances, sources);
    }

    private static Clauses GetClause(SqlLexer lexer, scoped in SqlLexer previous) =>
        lexer.Name switch
        {
            "nextval" when previous.Is("default"u8) && HasConstantSequence(lexer) => Clauses.NewDefaults,
            "nextval" or "setval" => Clauses.Code,
            "view" or "rule" when PrecedesNewObject(previous) => Clauses.Code,
            "sequence" when PrecedesNewObject(previous) => Clauses.NewDefaults,
            "serial" or "smallserial" or "bigserial" or "serial2" or "serial4" or "serial8" => Clauses.NewDefaults,
            "identity" => Clauses.NewDefaults,
            "like" or "inherits" or "partition" => Clauses.CopiedDefaults,
            "rename" when lexer.IsFollowedBy("to"u8) => Clauses.CopiedDefaults,
            _ => Clauses.None,
        };

    private static bool PrecedesNewObject(scoped in SqlLexer word) =>
        word.Name is "create" or "replace" or "materialized" or "recursive" or "unlogged" or "temp" or "temporary";

    /// <summary>The catalog records such a default's sequence. Any other argument is resolved at each call.</summary>
    private static bool HasConstantSequence(SqlLexer lexer) =>
        lexer.Read()
        && lexer.Skip('(')
        && lexer.IsString
        && lexer.Read()
        && (!lexer.Skip(':') || (lexer.Skip(':') && lexer.Skip("regclass"u8)))
        && lexer.IsSymbol(')');
}
