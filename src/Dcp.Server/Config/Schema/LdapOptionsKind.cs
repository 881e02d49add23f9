using System.Text;

namespace Dcp.Server.Config.Schema;

/// <summary>LDAP options, of which one is a password and is not shown.</summary>
internal sealed class LdapOptionsKind : ValueKind<string?>
{
    private const string Password = "ldapbindpasswd=";
    private const string Hidden = "***";

    public override string Allowed => ValueKinds.Text.Allowed;

    public override bool TryParse(string text, out string? value)
    {
        value = text;
        return true;
    }

    public override string? Format(string? value)
    {
        if (value is null || !value.Contains(Password, StringComparison.Ordinal))
            return value;
        StringBuilder shown = new();
        for (var rest = value; ; )
        {
            var at = rest.IndexOf(Password, StringComparison.Ordinal);
            if (at < 0)
                return shown.Append(rest).ToString();
            at += Password.Length;
            shown.Append(rest, 0, at).Append(Hidden);
            rest = rest[FindValueEnd(rest, at)..];
        }
    }

    /// <summary>The end of the word that contains the password. Quotes may surround all or part of it.</summary>
    private static int FindValueEnd(string text, int from)
    {
        var startsQuoted = text.AsSpan(0, from).Count('"') % 2 == 1;
        var isQuoted = startsQuoted;
        for (var i = from; i < text.Length; i++)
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
