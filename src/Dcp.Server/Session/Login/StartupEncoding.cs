using System.Text;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Targets;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// PostgreSQL takes startup parameters as bytes in the database's encoding, whatever the client's is, and does not
/// validate them. dcp sets them later, when the database does both.
/// </summary>
internal static class StartupEncoding
{
    /// <summary>Since this version, application_name shows other bytes than ASCII in hexadecimal.</summary>
    private const int MinHexVersion = 16;

    /// <summary>The parameters as a direct login would store them.</summary>
    /// <param name="reported">The parameters that a server has reported at its login.</param>
    internal static IReadOnlyList<KeyValuePair<string, string>> Decode(
        IReadOnlyList<KeyValuePair<string, string>> requested,
        IReadOnlyList<KeyValuePair<string, string>> reported,
        Database database
    )
    {
        for (var i = 0; i < requested.Count; i++)
        {
            if (!Ascii.IsValid(requested[i].Key) || !Ascii.IsValid(requested[i].Value))
                return Decode(ParameterValues.From(requested), ParameterValues.From(reported), database)
                    .Items.ToArray();
        }

        return requested;
    }

    private static ParameterValues Decode(ParameterValues values, ParameterValues reported, Database database)
    {
        const string applicationName = "application_name";
        var isAsciiOnly =
            database.Config.Dialect.HasAsciiApplicationNames && database.DetectedDialect.HasAsciiApplicationNames;
        values = reported["server_encoding"] is null or "UTF8" ? values : values.AsBytes();
        if (values[applicationName] is not { } name || !(isAsciiOnly || WireText.HasEscapes(name)))
            return values;

        var usesHex = ServerVersion.ParseMajor(reported["server_version"]) >= MinHexVersion;
        var asciiName = string.Concat(
            from value in WireText.GetBytes(Truncate(name))
            select value is >= 0x20 and < 0x7F ? $"{(char)value}"
            : usesHex ? $@"\x{value:x2}"
            : "?"
        );
        return values.With(applicationName, Truncate(asciiName));
    }

    /// <summary>Removes whole characters until the text is no longer than an identifier.</summary>
    private static string Truncate(string text)
    {
        text = text[..Math.Min(text.Length, SettingReader.MaxNameLength)];
        while (WireText.GetByteCount(text) > SettingReader.MaxNameLength || text is [.., >= '\uD800' and <= '\uDBFF'])
            text = text[..^1];

        return text;
    }
}
