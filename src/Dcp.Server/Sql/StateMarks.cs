using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Dcp.Server.Sql;

/// <summary>
/// Finds the places in a statement's text that need a closer look: each <c>;</c> and <c>&amp;</c>, the <c>n</c> of INTO
/// and the <c>p</c> of <c>pg_</c> in either case, whatever the next letter; the byte before a <c>(</c>, unless it is a
/// comma, or before a <c>.</c> that follows no name; and the last but one byte of a parameter before a <c>.</c>. It
/// reads sixteen bytes at a time, because every statement of every client is searched.
/// </summary>
internal ref struct StateMarks(ReadOnlySpan<byte> sql)
{
    private const byte CaseBit = 0x20;

    /// <summary>The number of bytes after the first one that the longest mark needs.</summary>
    private const int Behind = 2;

    private readonly ReadOnlySpan<byte> _sql = sql;

    /// <summary>
    /// Marks that were found but not returned yet: one bit for each byte, beginning at <see cref="_start"/>.
    /// </summary>
    private uint _found;
    private int _start;

    /// <summary>The first byte that was not searched yet.</summary>
    private int _next;

    /// <summary>The next mark, in order. False if there is none.</summary>
    internal bool TryNext(out int at)
    {
        var last = _sql.Length - Vector128<byte>.Count - Behind;
        while (_found == 0)
        {
            if (last < 0 || _next >= last + Vector128<byte>.Count)
                return TryNextAlone(out at);
            // The last vector may overlap the one before, whose marks were already returned.
            var start = Math.Min(_next, last);
            _found = Marks(ref MemoryMarshal.GetReference(_sql), start) >> (_next - start);
            _start = _next;
            _next = start + Vector128<byte>.Count;
        }

        at = _start + BitOperations.TrailingZeroCount(_found);
        _found &= _found - 1;
        return true;
    }

    private bool TryNextAlone(out int at)
    {
        while (_next < _sql.Length)
        {
            at = _next++;
            if (IsMark(_sql[at..]))
                return true;
        }

        at = -1;
        return false;
    }

    private static bool IsMark(ReadOnlySpan<byte> rest) =>
        rest[0] is (byte)';' or (byte)'&'
        || (rest.Length > 1 && rest[1] == '(' && rest[0] != ',')
        || (rest.Length > 1 && rest[1] == '.' && rest[0] is (byte)')' or (byte)']' or (byte)'/' or <= (byte)' ')
        || (rest.Length > Behind && (rest[0] | CaseBit, rest[2] | CaseBit) is ('n', 'o') or ('p', '_' | CaseBit))
        || rest is [(byte)'$' or (>= (byte)'0' and <= (byte)'9'), >= (byte)'0' and <= (byte)'9', (byte)'.', ..];

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static uint Marks(ref byte first, int start)
    {
        var one = Vector128.LoadUnsafe(ref first, (nuint)start);
        var two = Vector128.LoadUnsafe(ref first, (nuint)start + 1);
        var letter = one | Vector128.Create(CaseBit);
        var three = Vector128.LoadUnsafe(ref first, (nuint)start + 2);
        var third = three | Vector128.Create(CaseBit);
        var into = Is(letter, 'n') & Is(third, 'o');
        var own = Is(letter, 'p') & Is(third, (char)('_' | CaseBit));
        var dot = Is(two, '.') & (Is(one, ')') | Is(one, ']') | Is(one, '/') | IsBetween(one, '\0', ' '));
        var parameter = Is(three, '.') & IsBetween(two, '0', '9') & (Is(one, '$') | IsBetween(one, '0', '9'));
        var call = Vector128.AndNot(Is(two, '('), Is(one, ','));
        return (Is(one, ';') | Is(one, '&') | into | own | dot | parameter | call).ExtractMostSignificantBits();
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector128<byte> Is(Vector128<byte> bytes, char letter) =>
        Vector128.Equals(bytes, Vector128.Create((byte)letter));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector128<byte> IsBetween(Vector128<byte> bytes, char least, char most) =>
        Vector128.LessThanOrEqual(bytes - Vector128.Create((byte)least), Vector128.Create((byte)(most - least)));
}
