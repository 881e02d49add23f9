namespace Dcp.Server.Sql;

/// <summary>A SET or RESET.</summary>
/// <param name="Name">The setting, as the database lists it, also where the statement has other words for it (TIME
/// ZONE, SCHEMA). In lower case if it was not quoted; null for all (RESET ALL).</param>
/// <param name="IsLocal">SET LOCAL.</param>
/// <param name="IsDefault">The setting returns to its default: RESET, or SET TO DEFAULT.</param>
internal readonly record struct SettingChange(string? Name, bool IsLocal, bool IsDefault)
{
    /// <summary>
    /// Reads a statement from its first word on. The reader ends on the value. Null if it is anything else.
    /// </summary>
    internal static SettingChange? Read(ref SqlReader reader)
    {
        var resets = reader.Is("reset"u8);
        if (!resets && !reader.Is("set"u8))
            return null;

        reader.Read();
        if (resets && reader.Is("all"u8))
            return new SettingChange(null, IsLocal: false, IsDefault: true);

        var isLocal = !resets && SkipScope(ref reader);
        if (ReadName(ref reader, out var isPhrase) is not { } name)
            return null;

        if (resets)
            return new SettingChange(name, IsLocal: false, IsDefault: true);

        // Without a sign it is a statement of another kind, such as SET TRANSACTION. FROM CURRENT stands for a value.
        if (!reader.Skip('=') && !reader.Skip("to"u8) && !isPhrase && !reader.Is("from"u8))
            return null;

        var isDefault = reader.Is("default"u8) || (isPhrase && name == "timezone" && reader.Is("local"u8));
        return new SettingChange(name, isLocal, isDefault);
    }

    /// <summary>Moves past the LOCAL or SESSION after SET, unless it begins a name. True for LOCAL.</summary>
    internal static bool SkipScope(ref SqlReader reader)
    {
        if (reader.Peek == '.' || (reader.Is("session"u8) && reader.IsBefore("authorization"u8)))
            return false;

        return !reader.Skip("session"u8) && reader.Skip("local"u8);
    }

    /// <param name="isPhrase">The value may follow without a sign.</param>
    private static string? ReadName(ref SqlReader reader, out bool isPhrase)
    {
        var name = reader.ReadName();
        var hasSign = reader.IsSymbol('=') || reader.Is("to"u8);
        var meant = name switch
        {
            "session" when reader.Skip("authorization"u8) => SettingNames.SessionUser,
            "time" when reader.Skip("zone"u8) => "timezone",
            "xml" when reader.Skip("option"u8) => "xmloption",
            "schema" when !hasSign => SettingNames.SearchPath,
            "names" when !hasSign => SettingNames.Encoding,
            "role" => SettingNames.Role,
            _ => null,
        };
        isPhrase = meant is not null;
        return meant ?? name;
    }
}
