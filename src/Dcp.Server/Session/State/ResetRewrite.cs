using System.Buffers;
using System.Globalization;
using System.Text;
using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// A query with statements after a RESET. They must see the client's startup parameters, so dcp inserts a statement
/// that sets these again. The client receives nothing of its response.
/// </summary>
internal sealed class ResetRewrite : ResponseRewriter
{
    private readonly ArrayBufferWriter<byte> _sql = new();

    /// <summary>Positions and lengths of the inserted statements, in characters of the sent text.</summary>
    private readonly List<(int At, int Length)> _insertions = [];

    /// <summary>
    /// The number of inserted statements after each of the client's statements whose tag begins with SET or RESET.
    /// Other statements are not counted, because some have semicolons within them.
    /// </summary>
    private readonly List<int> _insertedCounts = [];

    private int _answeredCount;

    /// <summary>The number of inserted statements whose responses come next.</summary>
    private int _hiddenCount;

    private ResetRewrite() { }

    /// <summary>The text that is sent.</summary>
    internal ReadOnlySpan<byte> Sql => _sql.WrittenSpan;

    /// <summary>The parameters that are set again after each of their resets.</summary>
    internal HashSet<string> RestoredNames { get; } = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Inserts the statements. Null if none is needed.</summary>
    /// <param name="refusesSetConfig">As <see cref="Pool.RefusesSetConfig"/>.</param>
    internal static ResetRewrite? Create(
        ReadOnlySpan<byte> sql,
        LexerRules rules,
        ParameterValues startupParameters,
        bool refusesSetConfig = false
    )
    {
        // The end of a string with a backslash depends on settings.
        if ((rules & (LexerRules.Uncertain | LexerRules.AsciiUnsafe)) != 0 && sql.Contains((byte)'\\'))
            return null;
        ResetRewrite rewrite = new();
        var copiedOffset = 0;
        var (lostParameters, isLocal) = (ParameterValues.Empty, false);
        SqlLexer lexer = new(sql, rules);
        while (lexer.Read())
        {
            if (lexer.Kind == SqlTokenKind.Semicolon)
                continue;
            if (lostParameters.Count > 0)
            {
                rewrite.Insert(sql[copiedOffset..lexer.TokenStart], lostParameters, isLocal, refusesSetConfig);
                copiedOffset = lexer.TokenStart;
            }

            if (lexer.Is("set"u8) || lexer.Is("reset"u8) || lexer.Is("use"u8))
                rewrite._insertedCounts.Add(0);

            (lostParameters, isLocal) = ReadReset(ref lexer, startupParameters);
            lexer.SkipStatement();
        }

        rewrite.RestoredNames.ExceptWith(lostParameters.Names);
        rewrite._sql.Write(sql[copiedOffset..].TrimEnd((byte)0));
        return copiedOffset > 0 ? rewrite : null;
    }

    /// <summary>The statements that set these parameters again.</summary>
    internal static IEnumerable<string> FormatRestore(ParameterValues lostParameters, bool isLocal, bool mayRespell) =>
        from item in lostParameters.Items.ToArray()
        let arguments = $"{Quote.Literal(item.Key)},{Quote.Literal(item.Value)},{(isLocal ? "true" : "false")}"
        select SetSql.Format(item.Key, item.Value, isLocal, mayRespell) ?? $"SELECT pg_catalog.set_config({arguments})";

    /// <summary>The parameter is ASCII, so it can stand in a text of any client_encoding.</summary>
    internal static bool CanRestore(ParameterValues parameters, string name) =>
        Ascii.IsValid(name) && Ascii.IsValid(parameters[name]);

    internal override bool WriteError(Connection client, RequestKind failedRequest, ReadOnlySpan<byte> body)
    {
        if (
            !ErrorFields.TryParse(body, out var error)
            || !int.TryParse(error![ErrorFieldCode.Position], CultureInfo.InvariantCulture, out var position)
        )
            return ForwardError(client, body);
        var insertedLength = 0;
        foreach (var (at, length) in _insertions)
        {
            if (at < position)
                insertedLength += length;
        }

        List<ErrorField> fields = [];
        foreach (var field in error.Fields)
            fields.Add(
                field.Code == ErrorFieldCode.Position
                    ? new ErrorField(field.Code, (position - insertedLength).ToString(CultureInfo.InvariantCulture))
                    : field
            );
        BackendMessages.WriteErrorResponse(client, new ErrorFields([.. fields]));
        return true;
    }

    internal override bool ShouldHide(BackendCode code, ReadOnlySpan<byte> body)
    {
        if (code != BackendCode.CommandComplete)
            return _hiddenCount > 0 && code is BackendCode.RowDescription or BackendCode.DataRow;

        if (_hiddenCount > 0)
        {
            _hiddenCount--;
            return true;
        }

        if (body.StartsWith("SET"u8) || body.StartsWith("RESET"u8))
            _hiddenCount = _insertedCounts.ElementAtOrDefault(_answeredCount++);

        return false;
    }

    private void Insert(ReadOnlySpan<byte> precedingSql, ParameterValues lostParameters, bool isLocal, bool mayRespell)
    {
        _sql.Write(precedingSql);
        var restoreSql = string.Concat(FormatRestore(lostParameters, isLocal, mayRespell).Select(sql => $"{sql};"));
        _insertedCounts[^1] = lostParameters.Count;
        _insertions.Add((CountCharacters(_sql.WrittenSpan), restoreSql.Length));
        _sql.Write(Encoding.ASCII.GetBytes(restoreSql));
        RestoredNames.UnionWith(lostParameters.Names);
    }

    /// <summary>
    /// Counts characters as in UTF-8. Positions in errors are counted this way for clients with that encoding.
    /// </summary>
    private static int CountCharacters(ReadOnlySpan<byte> text)
    {
        var count = 0;
        foreach (var value in text)
        {
            if ((value & 0xC0) != 0x80)
                count++;
        }

        return count;
    }

    /// <summary>The startup parameters that a statement resets, without those that are not ASCII.</summary>
    private static (ParameterValues Lost, bool IsLocal) ReadReset(ref SqlLexer lexer, ParameterValues startupParameters)
    {
        if (SetStatement.Read(ref lexer) is not { IsDefault: true } reset)
            return (ParameterValues.Empty, false);

        // The session's user is no startup parameter, but resetting it also resets the role. RESET ALL does not.
        var resetName = reset.Name == "session_authorization" ? "role" : reset.Name;
        var lostParameters = startupParameters.Where(name =>
            (resetName?.Equals(name, StringComparison.OrdinalIgnoreCase) ?? !ParameterValues.IsRoleSetting(name))
            && CanRestore(startupParameters, name)
        );
        return (lostParameters, reset.IsLocal);
    }
}
