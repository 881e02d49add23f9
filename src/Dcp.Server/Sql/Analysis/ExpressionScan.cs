using System.Runtime.CompilerServices;

namespace Dcp.Server.Sql;

/// <summary>
/// A shortcut for <see cref="NameReader"/> through the bulk of a long text: constants, operators, names and calls of
/// known functions. Their effects do not depend on the tokens around them, so it records them without making tokens.
/// At anything else, the lexer continues from the last anchor: a comma, opening parenthesis, number or parameter. An
/// anchor resets what the reader knows of earlier tokens, and recording a name twice changes nothing. A property test
/// compares the result with that of reading each token.
/// </summary>
internal static class ExpressionScan
{
    /// <summary>Stands for the end of a token that needs the lexer.</summary>
    private const int Stop = -1;

    /// <summary>Long texts repeat a few names, so each scan keeps this many that it need not look up again.</summary>
    private const int RecentCount = 64;

    /// <summary>Moves to the next token that the reader must visit. Returns the change of depth before it.</summary>
    internal static int Advance(ref SqlLexer lexer, ref SqlAnalyzer analyzer, bool isWrite)
    {
        var isAnchor =
            lexer.Kind is SqlTokenKind.Number or SqlTokenKind.Parameter || lexer.IsSymbol(',') || lexer.IsSymbol('(');
        var (offset, depth) = isAnchor ? FindLastAnchor(lexer.Remaining, ref analyzer, isWrite) : default;
        lexer.MoveTo(lexer.TokenEnd + offset);
        return depth;
    }

    private static (int Offset, int Depth) FindLastAnchor(
        ReadOnlySpan<byte> sql,
        ref SqlAnalyzer analyzer,
        bool isWrite
    )
    {
        var (anchor, anchorDepth, depth) = (0, 0, 0);
        Span<ulong> recent = stackalloc ulong[RecentCount];
        recent.Clear();
        for (var at = 0; (uint)at < (uint)sql.Length; )
        {
            switch ((char)sql[at])
            {
                case ' ' or '\t' or '\n' or '\r' or ':':
                    at++;
                    break;
                case ',':
                    (anchor, anchorDepth) = (at++, depth);
                    break;
                case '(':
                    (anchor, anchorDepth) = (at++, depth++);
                    break;
                case ')':
                    at++;
                    depth--;
                    break;
                case >= '0' and <= '9':
                case '$' when char.IsAsciiDigit(CharAt(sql, at + 1)):
                    (anchor, anchorDepth) = (at, depth);
                    at = SkipNumber(sql, at);
                    break;
                case '\'':
                    at = SkipString(sql, at, analyzer.Rules);
                    break;
                case '"' or '_' or (>= 'a' and <= 'z') or (>= 'A' and <= 'Z'):
                    at = ReadName(sql, at, recent, ref analyzer, isWrite);
                    break;
                default:
                    at = ReadOperator(sql, at, ref analyzer);
                    break;
            }
        }

        return (anchor, anchorDepth);
    }

    /// <summary>A dot after a parameter is a call, and a letter after a number may be its exponent.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int SkipNumber(ReadOnlySpan<byte> sql, int at)
    {
        var isParameter = sql[at++] == '$';
        while (CharAt(sql, at) is var next && (char.IsAsciiDigit(next) || (next == '.' && !isParameter)))
            at++;

        return char.IsAsciiLetter(CharAt(sql, at)) ? Stop : at;
    }

    /// <summary>A string with doubled quotes passes as several, which end in the same place.</summary>
    private static int SkipString(ReadOnlySpan<byte> sql, int at, LexerRules rules)
    {
        var rest = sql[(at + 1)..];
        var length =
            (rules & LexerRules.BackslashEscapes) != 0
                ? rest.IndexOfAny((byte)'\'', (byte)'\\')
                : rest.IndexOf((byte)'\'');
        return length < 0 || rest[length] == '\\' || HostDependentNames.IsReadOnlySetting(rest[..length])
            ? Stop
            : at + length + 2;
    }

    /// <summary>Includes a dot after the name. Any other dot may be a call.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int ReadName(
        ReadOnlySpan<byte> sql,
        int at,
        Span<ulong> recent,
        ref SqlAnalyzer analyzer,
        bool isWrite
    )
    {
        var isQuoted = sql[at] == '"';
        var rest = sql[(isQuoted ? at + 1 : at)..];
        var length = isQuoted ? rest.IndexOf((byte)'"') : MeasureAsciiWord(rest);
        at += isQuoted ? length + 2 : length;

        // The name may continue, or be the prefix of a string.
        if (length < 0 || CharAt(sql, at) is '"' or '\'' or '&' or '$' or >= '\x80')
            return Stop;

        while (CharAt(sql, at) is ' ' or (>= '\t' and <= '\r'))
            at++;

        var name = rest[..length];
        if (IsComment(sql, at) || NameReader.MayBeSystemName(name))
            return Stop;

        var (key, next) = (NameKey.From(name), CharAt(sql, at));

        // The two lowest bits of such a key are free.
        var entry =
            key
            | (
                next == '(' ? 1u
                : isQuoted ? 2u
                : 3u
            );
        ref var slot = ref recent[(int)((key >> 2) % RecentCount)];
        if (slot != entry && !TryRecordName(key, isQuoted, next == '(', ref analyzer, isWrite))
            return Stop;

        slot = entry;
        return next == '.' ? at + 1 : at;
    }

    private static bool TryRecordName(ulong key, bool isQuoted, bool isCall, ref SqlAnalyzer analyzer, bool isWrite)
    {
        var keyword = isQuoted && !isCall ? Keyword.None : Keywords.Classify(key);
        if (keyword is not (Keyword.None or Keyword.Other or Keyword.As or Keyword.Then))
            return false;

        if (isCall)
        {
            // Only the tokens around an unknown name show whether it is a function.
            if (keyword == Keyword.None && !analyzer.IsKnownCall(key))
                return false;

            analyzer.UseName(key);
        }

        analyzer.UseTable(key, isWrite);
        return true;
    }

    private static int ReadOperator(ReadOnlySpan<byte> sql, int start, ref SqlAnalyzer analyzer)
    {
        var at = start;
        for (; CharAt(sql, at) is '=' or '<' or '>' or '!' or '+' or '-' or '*' or '/' or '|'; at++)
        {
            if (IsComment(sql, at))
                return Stop;

            // Within an operator, only a sign may begin another one.
            if (analyzer.LooksUpAllNames && (at == start || CharAt(sql, at) is '+' or '-'))
                analyzer.UseName(NameKey.FromOperator(sql[at], sql[(at + 1)..]).GetValueOrDefault());
        }

        return at == start ? Stop : at;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int MeasureAsciiWord(ReadOnlySpan<byte> sql)
    {
        var length = 1;
        while (CharAt(sql, length) is var next && (char.IsAsciiLetterOrDigit(next) || next == '_'))
            length++;

        return length;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool IsComment(ReadOnlySpan<byte> sql, int at) =>
        (CharAt(sql, at), CharAt(sql, at + 1)) is ('-', '-') or ('/', '*');

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static char CharAt(ReadOnlySpan<byte> sql, int at) => (uint)at < (uint)sql.Length ? (char)sql[at] : '\0';
}
