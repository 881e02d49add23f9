using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using static Dcp.Server.Sql.ByteVectors;

namespace Dcp.Server.Sql;

/// <summary>
/// Finds words that may require a SELECT to run on the primary: INSERT, UPDATE, DELETE, MERGE and FOR, and
/// the beginnings of names that describe a host. Most statements have none, so <see cref="QuickScan"/> need not read
/// them word by word. It looks at sixteen bytes at a time, as <see cref="StateHintScanner"/> does.
/// </summary>
internal static class PrimaryKeywordScanner
{
    private const byte CaseBit = 0x20;

    /// <summary>The number of bytes after a candidate's first that are compared.</summary>
    private const int Lookahead = 2;

    /// <summary>The text may contain such a word, if only in a string or a comment.</summary>
    internal static bool MayContainKeyword(ReadOnlySpan<byte> sql)
    {
        var lastVectorStart = sql.Length - Vector128<byte>.Count - Lookahead;
        if (lastVectorStart < 0)
            return MayContainScalar(sql);
        for (var next = 0; next < lastVectorStart + Vector128<byte>.Count; next += Vector128<byte>.Count)
        {
            // The last vector may overlap the one before.
            var start = Math.Min(next, lastVectorStart);
            for (
                var candidateBits = FindCandidates(ref MemoryMarshal.GetReference(sql), start);
                candidateBits != 0;
                candidateBits &= candidateBits - 1
            )
            {
                if (IsKeywordAt(sql, start + BitOperations.TrailingZeroCount(candidateBits)))
                    return true;
            }
        }

        return false;
    }

    private static bool MayContainScalar(ReadOnlySpan<byte> sql)
    {
        for (var at = 0; at < sql.Length; at++)
        {
            if (IsKeywordAt(sql, at))
                return true;
        }

        return false;
    }

    /// <summary>
    /// A bit for each position that matches the first and third letter of a keyword.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static uint FindCandidates(ref byte text, int start)
    {
        var first = Vector128.LoadUnsafe(ref text, (nuint)start) | Vector128.Create(CaseBit);
        var third = Vector128.LoadUnsafe(ref text, (nuint)start + Lookahead) | Vector128.Create(CaseBit);
        var found =
            (Is(first, 'i') & (Is(third, 's') | Is(third, 'e')))
            | ((Is(first, 'f') | Is(first, 'm')) & Is(third, 'r'))
            | (Is(first, 'u') & (Is(third, 'd') | Is(third, 's')))
            | (Is(first, 'd') & Is(third, 'l'))
            | (Is(first, 'l') & Is(third, 's'))
            | (Is(first, 't') & (Is(third, 'i') | Is(third, 'a')))
            | (Is(first, 'p') & Is(third, (char)('_' | CaseBit)));
        return found.ExtractMostSignificantBits();
    }

    private static bool IsKeywordAt(ReadOnlySpan<byte> sql, int at)
    {
        // Behind a letter, this is the rest of another word. A digit may be a number in front of the word.
        if (at > 0 && SqlLexer.IsWordStart(sql[at - 1]))
            return false;
        var rest = sql[at..];
        return (rest[0] | CaseBit) switch
        {
            'i' => IsWord(rest, "insert"u8) || SqlLexer.StartsWithIgnoreCase(rest, "inet_server"u8),
            'u' => IsWord(rest, "update"u8) || IsWord(rest, "upsert"u8),
            'd' => IsWord(rest, "delete"u8),
            'm' => IsWord(rest, "merge"u8),
            'f' => IsWord(rest, "for"u8),
            'p' => SqlLexer.StartsWithIgnoreCase(rest, "pg_"u8),
            't' => SqlLexer.StartsWithIgnoreCase(rest, "txid_"u8)
                || SqlLexer.StartsWithIgnoreCase(rest, "transaction_read"u8),
            'l' => SqlLexer.StartsWithIgnoreCase(rest, "last_value"u8),
            _ => false,
        };
    }

    private static bool IsWord(ReadOnlySpan<byte> text, ReadOnlySpan<byte> word) =>
        SqlLexer.StartsWithIgnoreCase(text, word)
        && (text.Length == word.Length || !SqlLexer.IsWordPart(text[word.Length]));
}
