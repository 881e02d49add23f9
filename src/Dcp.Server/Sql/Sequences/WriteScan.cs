using System.Text;

namespace Dcp.Server.Sql;

/// <summary>The part that a name may play in a write.</summary>
internal enum MentionKind : byte
{
    Read,
    Written,

    /// <summary>Possibly the table of a COPY, or of an UPDATE with DEFAULT.</summary>
    Defaulted,

    /// <summary>The table of an INSERT, or the sequence of a nextval.</summary>
    Target,

    /// <summary>The sequence of a setval.</summary>
    SetvalTarget,
}

/// <param name="Name">The name with its schema, for a relation that may use its defaults; null if unknown.</param>
internal sealed record Mention(ulong Key, MentionKind Kind, RelationName? Name = null);

/// <summary>The names in a text that may lead to a sequence. <see cref="SequenceIndex"/> follows them.</summary>
/// <param name="Baseline">The sequences that the text may advance whatever the catalog says; null if none.</param>
internal readonly record struct WriteScan(HashSet<Mention> Mentions, SequenceSet? Baseline)
{
    internal static WriteScan Read(ReadOnlySpan<byte> sql, LexerRules rules)
    {
        HashSet<Mention> mentions = [];
        var (isFirst, writes, usesDefaults, hasAdvance) = (true, false, false, false);
        SequenceSet? baseline = null;
        SqlLexer previous = default,
            schema = default;
        for (SqlLexer lexer = new(sql, rules); lexer.Read(); isFirst = lexer.IsStatementEnd)
        {
            if (!lexer.IsName || lexer.NextByte == '.')
            {
                schema = lexer.IsSymbol('.') ? schema : lexer;
                continue;
            }

            writes &= !isFirst;
            var (key, kind) = (NameKey.From(lexer.Token), writes ? GetKind(previous) : MentionKind.Read);
            mentions.Add(new(key, kind, kind >= MentionKind.Defaulted ? GetName(schema, lexer, rules) : null));
            usesDefaults |= lexer.Is("default"u8) || lexer.Is("copy"u8);
            writes |=
                usesDefaults || Keywords.Classify(key) == Keyword.Write || lexer.Is("truncate"u8) || lexer.Is("into"u8);
            hasAdvance |= lexer.IsNamed("nextval"u8) || lexer.IsNamed("setval"u8);

            // The table may have a default that the catalog does not have yet, which lastval would show.
            if (usesDefaults || kind == MentionKind.Target || (isFirst && lexer.Is("alter"u8)))
                baseline ??= SequenceSet.Empty;
            if (isFirst && lexer.Is("do"u8))
                (baseline, hasAdvance) = (SequenceSet.Any, true);

            previous = lexer;
            schema = default;
        }

        foreach (var table in usesDefaults ? [] : mentions.Where(name => name.Kind == MentionKind.Defaulted).ToArray())
        {
            mentions.Remove(table);
            mentions.Add(new(table.Key, MentionKind.Written));
        }

        foreach (var call in hasAdvance ? SequenceAdvance.FindAll(Encoding.UTF8.GetString(sql)) : [])
        {
            mentions.Add(new(call.Key, call.IsSetval ? MentionKind.SetvalTarget : MentionKind.Target, call.Name));
            baseline = SequenceSet.Union(baseline, new([], MayCallSetval: call.IsSetval));
        }

        return new(mentions, baseline);
    }

    /// <summary>The sequences that the text may advance; null if there are none.</summary>
    /// <param name="index">Null if the catalog is unknown, or does not show all that the text runs.</param>
    internal SequenceSet? FindSequences(SequenceIndex? index) =>
        SequenceSet.Union(Baseline, index is null ? SequenceSet.Any : index.Find(Mentions));

    /// <param name="previous">The word before the name and its schema.</param>
    private static MentionKind GetKind(scoped in SqlLexer previous) =>
        StatementReader.GetLowerWord(previous, stackalloc char[8]) switch
        {
            "into" => MentionKind.Target,
            "update" or "only" or "copy" or "binary" => MentionKind.Defaulted,
            _ => MentionKind.Written,
        };

    private static RelationName? GetName(scoped in SqlLexer schema, scoped in SqlLexer name, LexerRules rules) =>
        StepArgument.Decode(name.Token, rules) is null || StepArgument.Decode(schema.Token, rules) is null
            ? null
            : new(schema.IsName ? schema.Name : null, name.Name);
}
