namespace Dcp.Server.Sql;

/// <summary>
/// Follows the RESETs within stored code. dcp can restore a startup parameter only after that code has returned, so a
/// query in between would run with the database's default.
/// </summary>
internal static class CodeResets
{
    /// <summary>The trait of code that continues after a RESET of this setting; none if that is harmless.</summary>
    internal static SqlTraits GetTrait(string name) =>
        SettingNames.AreEqual(name, SettingNames.SearchPath) ? SqlTraits.ContinuesAfterPathReset
        : SettingNames.AreEqual(name, SettingNames.Role) ? SqlTraits.ContinuesAfterRoleReset
        : SettingNames.IsCustom(name) ? SqlTraits.ContinuesAfterCustomReset
        : SqlTraits.None;

    /// <summary>The resets that are in effect after a step.</summary>
    internal static SqlTraits After(SqlTraits pending, in SessionStep step) =>
        (step.Kind, step.Name.Text) switch
        {
            (StepKind.ResetAll, _) => pending | SqlTraits.ContinuesAfterResetAll,
            (StepKind.Reset, { } name) => pending | GetTrait(name),
            (StepKind.Set, { } name) => pending & ~GetTrait(name),
            _ => pending,
        };

    /// <summary>This statement of PL/pgSQL runs other code, although it need not contain a query.</summary>
    internal static bool RunsCode(scoped in SqlLexer lexer) =>
        lexer.Is("call"u8) || (lexer.Is("perform"u8) && !lexer.IsFollowedBy("set_config"u8));

    /// <summary>If this statement of PL/pgSQL directly follows a RESET, the rest of the code does not.</summary>
    internal static bool EndsBranch(scoped in SqlLexer lexer) =>
        lexer.Is("when"u8)
        || (lexer.Is("raise"u8) && (lexer.NextByte == ';' || lexer.IsFollowedBy("exception"u8)))
        || (lexer.Is("return"u8) && !lexer.IsFollowedBy("next"u8) && !lexer.IsFollowedBy("query"u8));
}
