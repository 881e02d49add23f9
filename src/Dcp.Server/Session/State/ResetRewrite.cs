using System.Text;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// A query with statements after a RESET. They must see the client's startup parameters, so dcp inserts a statement
/// that sets these again. The client receives nothing of its response.
/// </summary>
internal sealed class ResetRewrite : EditedText
{
    /// <summary>
    /// The number of inserted statements after each of the client's statements whose tag begins with SET or RESET.
    /// Other statements are not counted, because some have semicolons within them.
    /// </summary>
    private readonly List<int> _insertedCounts = [];

    private int _answeredCount;

    /// <summary>The number of inserted statements whose responses come next.</summary>
    private int _hiddenCount;

    private ResetRewrite() { }

    /// <summary>The parameters that are set again after each of their resets.</summary>
    internal HashSet<string> RestoredNames { get; } = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Inserts the statements. Null if none is needed.</summary>
    internal static ResetRewrite? Create(ReadOnlySpan<byte> sql, LexerRules rules, ParameterValues startupParameters)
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
                rewrite.Insert(sql[copiedOffset..lexer.TokenStart], lostParameters, isLocal);
                copiedOffset = lexer.TokenStart;
            }

            if (lexer.Is("set"u8) || lexer.Is("reset"u8) || lexer.Is("use"u8))
                rewrite._insertedCounts.Add(0);

            (lostParameters, isLocal) = ReadReset(ref lexer, startupParameters);
            lexer.SkipStatement();
        }

        rewrite.RestoredNames.ExceptWith(lostParameters.Names);
        rewrite.Copy(sql[copiedOffset..].TrimEnd((byte)0));
        return copiedOffset > 0 ? rewrite : null;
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

    private void Insert(ReadOnlySpan<byte> precedingSql, ParameterValues lostParameters, bool isLocal)
    {
        Copy(precedingSql);
        var restoreSql = string.Concat(new StartupRestore(lostParameters, _ => isLocal).Sql.Select(sql => $"{sql};"));
        _insertedCounts[^1] = lostParameters.Count;
        Replace([], Encoding.ASCII.GetBytes(restoreSql));
        RestoredNames.UnionWith(lostParameters.Names);
    }

    /// <summary>The startup parameters that a statement resets.</summary>
    private static (ParameterValues Lost, bool IsLocal) ReadReset(ref SqlLexer lexer, ParameterValues startupParameters)
    {
        if (SetStatement.Read(ref lexer) is not { IsDefault: true } reset)
            return (ParameterValues.Empty, false);

        // The session's user is no startup parameter, but resetting it also resets the role. RESET ALL does not.
        var resetName = reset.Name == "session_authorization" ? "role" : reset.Name;
        var lostParameters = startupParameters.Where(name =>
            resetName?.Equals(name, StringComparison.OrdinalIgnoreCase) ?? !ParameterValues.IsRoleSetting(name)
        );
        return (lostParameters, reset.IsLocal);
    }
}
