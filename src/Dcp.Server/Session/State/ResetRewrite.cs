using System.Buffers;
using System.Globalization;
using System.Security.Cryptography;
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
    /// <summary>The name of the only column of an inserted statement, used for nothing else.</summary>
    private static readonly string s_markerColumn =
        $"dcp_restores_{RandomNumberGenerator.GetHexString(16, lowercase: true)}";

    private readonly ArrayBufferWriter<byte> _sql = new();

    /// <summary>Positions and lengths of the inserted statements, in characters of the sent text.</summary>
    private readonly List<(int At, int Length)> _insertions = [];

    private bool _isHidingResult;

    private ResetRewrite() { }

    /// <summary>The text that is sent.</summary>
    internal ReadOnlySpan<byte> Sql => _sql.WrittenSpan;

    /// <summary>The parameters that are set again after each of their resets.</summary>
    internal HashSet<string> RestoredNames { get; } = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Inserts the statements. Null if none is needed.</summary>
    internal static ResetRewrite? Create(ReadOnlySpan<byte> sql, LexerRules rules, ParameterValues startupParameters)
    {
        // The end of a string with a backslash depends on settings.
        if ((rules & (LexerRules.Uncertain | LexerRules.AsciiUnsafe)) != 0 && sql.Contains((byte)'\\'))
            return null;
        ResetRewrite? rewrite = null;
        var copiedOffset = 0;
        var (lostParameters, isLocal) = (ParameterValues.Empty, false);
        SqlLexer lexer = new(sql, rules);
        while (lexer.Read())
        {
            if (lexer.Kind == SqlTokenKind.Semicolon)
                continue;
            if (lostParameters.Count > 0)
            {
                (rewrite ??= new ResetRewrite()).Insert(sql[copiedOffset..lexer.TokenStart], lostParameters, isLocal);
                copiedOffset = lexer.TokenStart;
            }

            (lostParameters, isLocal) = ReadReset(ref lexer, startupParameters);
            lexer.SkipStatement();
        }

        rewrite?.RestoredNames.ExceptWith(lostParameters.Names);
        rewrite?._sql.Write(sql[copiedOffset..].TrimEnd((byte)0));
        return rewrite;
    }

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
        if (code == BackendCode.RowDescription)
            _isHidingResult = body.IndexOf(Encoding.ASCII.GetBytes(s_markerColumn)) == sizeof(short);
        var isHidden =
            _isHidingResult && code is BackendCode.RowDescription or BackendCode.DataRow or BackendCode.CommandComplete;
        if (code == BackendCode.CommandComplete)
            _isHidingResult = false;
        return isHidden;
    }

    private void Insert(ReadOnlySpan<byte> precedingSql, ParameterValues lostParameters, bool isLocal)
    {
        _sql.Write(precedingSql);
        var isLocalSql = isLocal ? "true" : "false";
        var restoreSql = string.Concat(
            from item in lostParameters.Items.ToArray()
            let arguments = $"{Quote.Literal(item.Key)},{Quote.Literal(item.Value)},{isLocalSql}"
            select $"SELECT pg_catalog.set_config({arguments}) AS {s_markerColumn};"
        );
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
            && Ascii.IsValid(name)
            && Ascii.IsValid(startupParameters[name])
        );
        return (lostParameters, reset.IsLocal);
    }
}
