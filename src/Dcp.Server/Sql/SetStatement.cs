namespace Dcp.Server.Sql;

/// <summary>A SET or RESET.</summary>
/// <param name="Name">The setting, as the database lists it, also where the statement has other words for it (TIME
/// ZONE, SCHEMA). In lower case if it was not quoted; null for all (RESET ALL).</param>
/// <param name="IsLocal">SET LOCAL.</param>
/// <param name="IsDefault">The setting returns to its default: RESET, or SET TO DEFAULT.</param>
internal readonly record struct SetStatement(string? Name, bool IsLocal, bool IsDefault)
{
    /// <summary>
    /// Reads a statement from its first word on. The lexer stops on the value. Null if it is anything else.
    /// </summary>
    internal static SetStatement? Read(ref SqlLexer lexer)
    {
        var isReset = lexer.Is("reset"u8);
        if (!isReset && !lexer.Is("set"u8))
            return null;

        lexer.Read();
        if (isReset && lexer.Is("all"u8))
            return new SetStatement(null, IsLocal: false, IsDefault: true);

        var isLocal = !isReset && SkipScope(ref lexer);
        if (ReadName(ref lexer, out var isSpecialSyntax) is not { } name)
            return null;

        if (isReset)
            return new SetStatement(name, IsLocal: false, IsDefault: true);

        // Without = or TO it is a statement of another kind, such as SET TRANSACTION. FROM CURRENT stands for a value.
        if (!lexer.Skip('=') && !lexer.Skip("to"u8) && !isSpecialSyntax && !lexer.Is("from"u8))
            return null;

        var isDefault = lexer.Is("default"u8) || (isSpecialSyntax && name == "timezone" && lexer.Is("local"u8));
        return new SetStatement(name, isLocal, isDefault);
    }

    /// <summary>Moves past the LOCAL or SESSION after SET, unless it begins a name. True for LOCAL.</summary>
    internal static bool SkipScope(ref SqlLexer lexer)
    {
        if (lexer.NextByte == '.' || (lexer.Is("session"u8) && lexer.IsFollowedBy("authorization"u8)))
            return false;

        return !lexer.Skip("session"u8) && lexer.Skip("local"u8);
    }

    /// <param name="isSpecialSyntax">The value may follow without = or TO.</param>
    private static string? ReadName(ref SqlLexer lexer, out bool isSpecialSyntax)
    {
        var name = lexer.ReadName();
        var hasAssignment = lexer.IsSymbol('=') || lexer.Is("to"u8);
        var canonical = name switch
        {
            "session" when lexer.Skip("authorization"u8) => SettingNames.SessionAuthorization,
            "time" when lexer.Skip("zone"u8) => "timezone",
            "xml" when lexer.Skip("option"u8) => "xmloption",
            "schema" when !hasAssignment => SettingNames.SearchPath,
            "names" when !hasAssignment => SettingNames.ClientEncoding,
            "role" => SettingNames.Role,
            _ => null,
        };
        isSpecialSyntax = canonical is not null;
        return canonical ?? name;
    }
}
