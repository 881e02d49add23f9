using System.Buffers;
using System.Collections.Frozen;
using System.Runtime.CompilerServices;
using System.Text;

namespace Dcp.Server.Sql;

/// <summary>
/// Functions, views and tables of one database whose use may change the session: a function that calls set_config, a
/// table whose trigger does. A statement that looks plain and names one of them leaves its session in doubt. Immutable.
/// Any thread.
/// </summary>
/// <remarks>
/// Names are compared by their longest word of ASCII letters, digits, <c>_</c> and <c>$</c>, in any case: a similar
/// name only causes an unnecessary query to the database. Functions are found at their calls, by
/// <see cref="StateScan.IsPlain"/>; a text is only searched for other names if the database has some.
/// </remarks>
internal sealed class SideEffects
{
    private const int Ending = 3;

    private static readonly SearchValues<byte> s_word = SearchValues.Create(
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_$"u8
    );

    /// <summary>Functions whose effect <see cref="StatementEffects"/> knows, in any database.</summary>
    private static readonly string[] s_read =
    [
        "set_config",
        "setseed",
        "nextval",
        "setval",
        "currval",
        "lastval",
        "pg_advisory_lock",
        "pg_advisory_lock_shared",
        "pg_try_advisory_lock",
        "pg_try_advisory_lock_shared",
        "pg_advisory_unlock",
        "pg_advisory_unlock_shared",
        "pg_advisory_unlock_all",
        "pg_cancel_backend",
        "pg_terminate_backend",
    ];

    /// <summary>The database has no such names.</summary>
    internal static readonly SideEffects None = new([]);

    /// <summary>
    /// Functions whose effect lasts until the connection is closed; used until the catalog has been read.
    /// </summary>
    private static readonly string[] s_lasting =
    [
        "isn_weak",
        "hll_set_defaults",
        "hll_set_max_sparse",
        "hll_set_output_version",
        "pg_create_physical_replication_slot",
        "pg_create_logical_replication_slot",
        "pg_copy_physical_replication_slot",
        "pg_copy_logical_replication_slot",
        "pg_replication_origin_session_setup",
        "pg_start_backup",
        "pg_backup_start",
    ];

    /// <summary>Every statement may change the session.</summary>
    internal static readonly SideEffects All = new([
        ("*", SideEffect.Any),
        .. s_lasting.Select(name => (name, SideEffect.ByCall | SideEffect.Lasting | SideEffect.Keeping)),
        .. ((string[])["dblink_connect", "dblink_connect_u", "hypopg_create_index", "pgv_set", "set_user"]).Select(
            name => (name, SideEffect.ByCall | SideEffect.Lasting)
        ),
    ]);

    /// <summary>Functions, which only count if they are called.</summary>
    private readonly FrozenDictionary<uint, SideEffect> _calls;

    /// <summary>A bit for each ending of their names: see <see cref="EndingOf"/>.</summary>
    private readonly ulong[] _endings = new ulong[16];

    /// <summary>Names that count at any place in a statement.</summary>
    private readonly FrozenDictionary<uint, SideEffect> _words;

    /// <summary>Possible effects of every statement, because some names cannot be searched for.</summary>
    private readonly SideEffect _always;

    /// <summary>Possible effects of a name that cannot be read.</summary>
    private readonly SideEffect _worst = SideEffect.Any;

    internal SideEffects(IReadOnlyCollection<(string Name, SideEffect Effect)> names)
    {
        IsEmpty = names.Count == 0;
        Dictionary<uint, SideEffect> calls = [];
        Dictionary<uint, SideEffect> words = [];
        foreach (var name in s_read)
            AddCall(Encoding.UTF8.GetBytes(name), SideEffect.None);
        foreach (var (name, effect) in names)
        {
            _worst |= effect & ~SideEffect.Keeping;
            var bytes = Encoding.UTF8.GetBytes(name);
            var word = LongestWord(bytes);
            if (word.IsEmpty)
                _always |= SideEffect.Any | effect;
            else if ((effect & (SideEffect.ByCall | SideEffect.RescopingByCall)) != 0 && word.Length == bytes.Length)
                AddCall(word, effect);
            else
                Add(words, word, effect);
        }

        _calls = calls.ToFrozenDictionary();
        _words = words.ToFrozenDictionary();
        OnlyCalls = words.Count == 0 && _always == SideEffect.None;

        void AddCall(ReadOnlySpan<byte> name, SideEffect effect)
        {
            Add(calls, name, effect);
            if (name.Length < Ending)
                Array.Fill(_endings, ulong.MaxValue);
            else
                _endings[EndingOf(name, name.Length) >> 6] |= 1UL << EndingOf(name, name.Length);
        }

        static void Add(Dictionary<uint, SideEffect> all, ReadOnlySpan<byte> word, SideEffect effect)
        {
            var hash = HashOf(word);
            all[hash] = all.GetValueOrDefault(hash) | effect;
        }
    }

    /// <summary>White space and quotes, which may stand between a name and the symbol next to it.</summary>
    private static ReadOnlySpan<byte> Between => " \t\r\n\f\v\""u8;

    /// <summary>Statements need not be searched.</summary>
    internal bool IsEmpty { get; }

    /// <summary>All names are those of functions, which a plain statement does not call.</summary>
    internal bool OnlyCalls { get; }

    /// <summary>
    /// The parenthesis after this byte may begin the arguments of a function that changes the session.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal bool MayCall(ReadOnlySpan<byte> sql, int last)
    {
        // Called for each parenthesis: the last letters rule out most names.
        var end = sql[last] == ' ' ? last : last + 1;
        if (end >= Ending && sql[end - 1] is >= (byte)'0' or (byte)'(')
        {
            var ending = EndingOf(sql, end);
            if ((_endings[ending >> 6] >> ending & 1) == 0)
                return false;
        }

        return EndsWithCall(sql[..(last + 1)]);
    }

    private bool EndsWithCall(ReadOnlySpan<byte> before)
    {
        var end = before.Length;
        while (end > 0 && before[end - 1] <= ' ')
            end--;
        if (end == 0)
            return false;
        if (before[end - 1] == '"')
            end--;
        var start = end;
        while (start > 0 && IsWordPart(before[start - 1]))
            start--;
        // Names cannot begin with these characters: they belong to a number or parameter in front of it.
        while (start < end && before[start] is (>= (byte)'0' and <= (byte)'9') or (byte)'$')
            start++;
        // After a comment, or a string in dollar quotes, the beginning of the name is unknown.
        return IsFunction(before[start..end]) || before[start..end].Contains((byte)'$') || MayEndWithComment(before);
    }

    /// <summary>
    /// The same for a name after a dot: <c>(7).f</c> is another way to write <c>f(7)</c>, and <c>(7).g.f</c> to write
    /// <c>f(g(7))</c>.
    /// </summary>
    internal bool MayCallByDot(ReadOnlySpan<byte> after)
    {
        var text = after.TrimStart(" \t\r\n\f\v"u8);
        if (text.StartsWith("--"u8) || text.StartsWith("/*"u8))
            return true;
        if (text.IsEmpty || !(text[0] == '"' || SqlReader.IsWordStart(text[0])))
            return false;
        SqlReader name = new(text);
        name.Read();
        return IsFunction(name.Token) || name.Rest.StartsWith((byte)'.');
    }

    /// <summary>Possible effects of the names in a statement.</summary>
    /// <param name="sql">Bytes as on the wire.</param>
    internal SideEffect Of(ReadOnlySpan<byte> sql)
    {
        // Even if every statement is in doubt, the names still show which effects last.
        var found = _always;
        if (IsEmpty)
            return found;
        // An identifier with escapes may be any name.
        if (sql.IndexOf("&\""u8) >= 0)
            return _worst;
        var at = 0;
        while (sql[at..].IndexOfAny(s_word) is >= 0 and var gap)
        {
            var start = at + gap;
            var length = sql[start..].IndexOfAnyExcept(s_word);
            at = length < 0 ? sql.Length : start + length;
            var hash = HashOf(sql[start..at]);
            if (_words.TryGetValue(hash, out var effect))
                found |= effect;
            if (_calls.TryGetValue(hash, out effect) && (effect & ~found) != 0 && IsCalled(sql[..start], sql[at..]))
                found |= effect;
        }

        return found;
    }

    /// <summary>The same as flags for the state that a statement may leave in its session.</summary>
    /// <param name="isPlain">As <see cref="StateScan.IsPlain"/>: one statement, whose first word tells whether it
    /// writes, and which calls no such function.</param>
    internal StateEffects EffectsOf(ReadOnlySpan<byte> sql, bool isPlain)
    {
        if (isPlain && OnlyCalls)
            return StateEffects.None;
        var found = Of(sql);
        if ((found & SideEffect.Keeping) != 0)
            return StateEffects.Calls | StateEffects.Lasts | StateEffects.Keeps;
        if ((found & SideEffect.Lasting) != 0)
            return StateEffects.Calls | StateEffects.Lasts;
        if ((found & (SideEffect.ByUse | SideEffect.ByCall)) != 0)
            return StateEffects.Calls;
        var writes = (found & SideEffect.ByWriting) != 0 && !(isPlain && StateScan.OnlyReads(sql));
        if (writes)
            return StateEffects.Calls;
        var rescopes = (found & (SideEffect.Rescoping | SideEffect.RescopingByCall)) != 0;
        return rescopes ? StateEffects.Rescopes : StateEffects.None;
    }

    private static ReadOnlySpan<byte> LastLine(ReadOnlySpan<byte> text) =>
        text[(text.LastIndexOfAny((byte)'\n', (byte)'\r') + 1)..];

    private bool IsFunction(ReadOnlySpan<byte> word) => !word.IsEmpty && _calls.ContainsKey(HashOf(word));

    /// <summary>
    /// A number below 1,024 for the last three letters, in any case. The factor was chosen so that VALUES, IN and
    /// similar words differ from PostgreSQL's functions.
    /// </summary>
    private static int EndingOf(ReadOnlySpan<byte> name, int end) =>
        ((name[end - 1] & 31) << 5 | name[end - 2] & 31) ^ (name[end - 3] & 31) * 17;

    /// <summary>A name between these bytes is, or may be, a called function: <c>f(7)</c> or <c>(7).f</c>.</summary>
    private static bool IsCalled(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after)
    {
        if (after.TrimStart(Between) is [(byte)'(' or (byte)'/' or (byte)'-', ..])
            return true;
        return MayEndWithComment(before) || (before.TrimEnd(Between) is [.. var owner, (byte)'.'] && !IsTable(owner));
    }

    /// <summary>The text ends with the name of a table, so a dot after it is followed by a column.</summary>
    /// <param name="parts">The most parts that the name may have: database, schema and table.</param>
    private static bool IsTable(ReadOnlySpan<byte> text, int parts = 3)
    {
        var start = text is [.. var quoted, (byte)'"'] ? Math.Max(0, quoted.LastIndexOf((byte)'"')) : text.Length;
        while (start > 0 && SqlReader.IsWordPart(text[start - 1]))
            start--;
        if (parts == 0 || text[start..] is [] or [(byte)'$', ..] || MayEndWithComment(text[..start]))
            return false;
        return text[..start].TrimEnd(Between) is not [.. var owner, (byte)'.'] || IsTable(owner, parts - 1);
    }

    private static bool MayEndWithComment(ReadOnlySpan<byte> text)
    {
        var trimmed = text.TrimEnd(Between);
        return trimmed.EndsWith("*/"u8)
            || (text[trimmed.Length..].ContainsAny((byte)'\n', (byte)'\r') && LastLine(trimmed).IndexOf("--"u8) >= 0);
    }

    private static bool IsWordPart(byte letter) =>
        (letter | 0x20) is >= (byte)'a' and <= (byte)'z'
        || letter is >= (byte)'0' and <= (byte)'9' or (byte)'_' or (byte)'$';

    private static ReadOnlySpan<byte> LongestWord(ReadOnlySpan<byte> name)
    {
        ReadOnlySpan<byte> longest = default;
        while (name.IndexOfAny(s_word) is >= 0 and var start)
        {
            name = name[start..];
            var length = name.IndexOfAnyExcept(s_word);
            if (length < 0)
                length = name.Length;
            if (length > longest.Length)
                longest = name[..length];
            name = name[length..];
        }

        return longest;
    }

    /// <summary>FNV-1a, ignoring case. Two words with the same hash only cause an unnecessary query.</summary>
    private static uint HashOf(ReadOnlySpan<byte> word)
    {
        var hash = 2166136261;
        foreach (var letter in word)
            hash = (hash ^ (uint)(letter | 0x20)) * 16777619;
        return hash;
    }
}
