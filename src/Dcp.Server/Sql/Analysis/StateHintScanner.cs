using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using static Dcp.Server.Sql.ByteVectors;

namespace Dcp.Server.Sql;

/// <summary>
/// Finds the places in a statement's text that need a closer look: each <c>;</c>, <c>[</c> and <c>&amp;</c>, the
/// <c>n</c> of INTO and the <c>p</c> of <c>pg_</c> in either case, whatever the next letter; the byte before a
/// <c>(</c>, unless it is a comma, or before a <c>.</c> that follows no name; and the last but one byte of a parameter
/// before a <c>.</c>. It reads sixteen bytes at a time, because every statement of every client is searched.
/// </summary>
internal ref struct StateHintScanner(ReadOnlySpan<byte> sql)
{
    private const byte CaseBit = 0x20;

    /// <summary>The number of bytes after the first one that the longest hint needs.</summary>
    private const int Lookahead = 2;

    private readonly ReadOnlySpan<byte> _sql = sql;

    /// <summary>
    /// Hints that were found but not returned yet: one bit for each byte, beginning at <see cref="_pendingStart"/>.
    /// </summary>
    private uint _pendingHintBits;
    private int _pendingStart;

    /// <summary>The first byte that was not searched yet.</summary>
    private int _nextOffset;

    /// <summary>Finds the next hint, in order. False if there is none.</summary>
    internal bool TryNext(out int at)
    {
        var lastVectorStart = _sql.Length - Vector128<byte>.Count - Lookahead;
        while (_pendingHintBits == 0)
        {
            if (lastVectorStart < 0 || _nextOffset >= lastVectorStart + Vector128<byte>.Count)
                return TryNextScalar(out at);
            // The last vector may overlap the one before, whose hints were already returned.
            var start = Math.Min(_nextOffset, lastVectorStart);
            _pendingHintBits = FindHints(ref MemoryMarshal.GetReference(_sql), start) >> (_nextOffset - start);
            _pendingStart = _nextOffset;
            _nextOffset = start + Vector128<byte>.Count;
        }

        at = _pendingStart + BitOperations.TrailingZeroCount(_pendingHintBits);
        _pendingHintBits &= _pendingHintBits - 1;
        return true;
    }

    private bool TryNextScalar(out int at)
    {
        while (_nextOffset < _sql.Length)
        {
            at = _nextOffset++;
            if (IsHint(_sql[at..]))
                return true;
        }

        at = -1;
        return false;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool IsHint(ReadOnlySpan<byte> rest) =>
        rest switch
        {
            [(byte)';' or (byte)'[' or (byte)'&', ..] or [not (byte)',', (byte)'(', ..] => true,
            [(byte)')' or (byte)']' or (byte)'/' or <= (byte)' ', (byte)'.', ..] => true,
            [var byte1, var byte2, (byte)'.', ..] => char.IsAsciiDigit((char)byte2)
                && (byte1 == '$' || char.IsAsciiDigit((char)byte1)),
            [var byte1, _, var byte3, ..] => (byte1 | CaseBit, byte3 | CaseBit) is ('n', 'o') or ('p', '_' | CaseBit),
            _ => false,
        };

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static uint FindHints(ref byte text, int start)
    {
        var byte1 = Vector128.LoadUnsafe(ref text, (nuint)start);
        var byte2 = Vector128.LoadUnsafe(ref text, (nuint)start + 1);
        var lower1 = byte1 | Vector128.Create(CaseBit);
        var byte3 = Vector128.LoadUnsafe(ref text, (nuint)start + 2);
        var lower3 = byte3 | Vector128.Create(CaseBit);
        var intoHints = Is(lower1, 'n') & Is(lower3, 'o');
        var pgPrefix = Is(lower1, 'p') & Is(lower3, (char)('_' | CaseBit));
        var beforeParenthesis = Vector128.AndNot(Is(byte2, '('), Is(byte1, ','));
        var hints = Is(byte1, ';') | Is(byte1, '[') | Is(byte1, '&') | intoHints | pgPrefix | beforeParenthesis;
        if ((Is(byte2, '.') | Is(byte3, '.')) != Vector128<byte>.Zero)
        {
            hints |= Is(byte2, '.') & (Is(byte1, ')') | Is(byte1, ']') | Is(byte1, '/') | IsBetween(byte1, '\0', ' '));
            hints |= Is(byte3, '.') & IsBetween(byte2, '0', '9') & (Is(byte1, '$') | IsBetween(byte1, '0', '9'));
        }

        return hints.ExtractMostSignificantBits();
    }
}
