using System.Text;

namespace Dcp.Server.Config.Schema;

/// <summary>LDAP options, of which one is a password and is not shown.</summary>
internal sealed class LdapOptionsKind : ValueKind<string?>
{
    private const string PasswordPrefix = "ldapbindpasswd=";
    private const string Mask = "***";

    public override string AllowedValues => ValueKinds.Text.AllowedValues;

    public override bool TryParse(string text, out string? value)
    {
        value = text;
        return true;
    }

    public override string? Format(string? value)
    {
        if (value is null || !value.Contains(PasswordPrefix, StringComparison.Ordinal))
            return value;
        StringBuilder masked = new();
        for (var rest = value; ; )
        {
            var index = rest.IndexOf(PasswordPrefix, StringComparison.Ordinal);
            if (index < 0)
                return masked.Append(rest).ToString();
            index += PasswordPrefix.Length;
            masked.Append(rest, 0, index).Append(Mask);
            rest = rest[FindValueEnd(rest, index)..];
        }
    }

    /// <summary>The end of the word that contains the password. Quotes may surround all or part of it.</summary>
    private static int FindValueEnd(string text, int valueStart)
    {
        var startsQuoted = text.AsSpan(0, valueStart).Count('"') % 2 == 1;
        var isQuoted = startsQuoted;
        for (var i = valueStart; i < text.Length; i++)
        {
            if (text[i] == '"' && startsQuoted && (i + 1 == text.Length || text[i + 1] != '"'))
                return i;
            if (text[i] == '"' && startsQuoted)
                i++;
            else if (text[i] == '"')
                isQuoted = !isQuoted;
            else if (!isQuoted && (char.IsWhiteSpace(text[i]) || text[i] == ','))
                return i;
        }

        return text.Length;
    }
}
