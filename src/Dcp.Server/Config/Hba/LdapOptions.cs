using System.Globalization;

namespace Dcp.Server.Config.Hba;

/// <summary>The depth of a search (RFC 4511, 4.5.1.2). The values are those of the protocol.</summary>
internal enum LdapScope : byte
{
    Base = 0,
    One = 1,
    Sub = 2,

    /// <summary>The subtree without its base, which is an extension of OpenLDAP.</summary>
    Children = 3,
}

/// <summary>
/// The options of ldap, in PostgreSQL's words (https://www.postgresql.org/docs/current/auth-ldap.html):
/// <c>ldapserver=... ldapport=...</c>, or <c>ldapurl=...</c>. Immutable.
/// </summary>
internal sealed record LdapOptions
{
    private const int PlainPort = 389;
    private const int LdapsPort = 636;
    private const string UserPlaceholder = "$username";

    /// <summary>The servers, in the order in which they are tried.</summary>
    public IReadOnlyList<string> Servers { get; private init; } = [];

    public int Port { get; private init; }

    /// <summary>Encrypted from the start (ldaps).</summary>
    public bool UsesLdaps { get; private init; }

    /// <summary>Encrypted on request (StartTLS).</summary>
    public bool UsesStartTls => TlsOption == "1";

    /// <summary>
    /// The text before and after the user's name that makes the entry's name, for logins without a search.
    /// </summary>
    public string? Prefix { get; private init; }

    public string? Suffix { get; private init; }

    /// <summary>The base DN of the search for the user's entry; null for logins without a search.</summary>
    public string? BaseDn { get; private init; }

    /// <summary>The name with which dcp logs in to search; null to search anonymously.</summary>
    public string? BindDn { get; private init; }

    public string? BindPassword { get; private init; }

    /// <summary>The attribute with the user's name; null for <c>uid</c>.</summary>
    public string? SearchAttribute { get; private init; }

    /// <summary>
    /// The search filter, with <c>$username</c> in it; null to compare the attribute with the user's name.
    /// </summary>
    public string? Filter { get; private init; }

    public LdapScope Scope { get; private init; } = LdapScope.Sub;

    private string TlsOption { get; init; } = "0";

    private string FilterTemplate => Filter ?? $"({SearchAttribute ?? "uid"}={UserPlaceholder})";

    /// <summary>
    /// The filter that finds this user. Only a value can have a dollar sign, so a valid filter has the name in values
    /// only.
    /// </summary>
    internal string GetFilter(string user) =>
        FilterTemplate.Replace(UserPlaceholder, LdapFilter.Escape(user), StringComparison.Ordinal);

    /// <summary>Warns about options that would make every login fail. The rest of the file still works.</summary>
    internal static void Check(string text, ProblemList problems, Position at)
    {
        if (Parse(text, out var error) is null)
            problems.Warning(at, $"LDAP logins will fail: {error}");
    }

    /// <summary>Reads the options. Null if they are invalid; <paramref name="error"/> then has the reason.</summary>
    internal static LdapOptions? Parse(string text, out string error)
    {
        LdapOptions options = new();
        HbaTokens tokens = new(text);
        error = "";
        while (!tokens.AtEnd && error.Length == 0)
        {
            if (!tokens.TryReadWord(out var word, out _))
                tokens.SkipComma();
            else
                options = options.WithOption(word, ref error);
        }

        if (error.Length == 0)
            error = tokens.HasUnclosedQuote ? "unterminated quoted string" : options.Validate();
        if (error.Length > 0)
            return null;
        return options.Port > 0 ? options : options with { Port = options.UsesLdaps ? LdapsPort : PlainPort };
    }

    /// <summary>The error if one option would be ignored because of another, or is missing; otherwise empty.</summary>
    private string Validate()
    {
        var hasSearchOptions = (BaseDn ?? BindDn ?? BindPassword ?? SearchAttribute ?? Filter) is not null;
        if (Servers.Count == 0)
            return "either ldapserver or ldapurl is required";
        if (UsesLdaps && UsesStartTls)
            return "ldaps and ldaptls are mutually exclusive";
        // PostgreSQL takes every value but 1 for "off", and so sends passwords unencrypted after ldaptls=on.
        if (!UsesLdaps && TlsOption.ToUpperInvariant() is not ("1" or "0" or "OFF" or "FALSE" or "NO" or ""))
            return $"invalid ldaptls \"{TlsOption}\"; expected 0 or 1";
        if (hasSearchOptions && (Prefix ?? Suffix) is not null)
            return "cannot use ldapprefix or ldapsuffix together with the options of a search: ldapbasedn, ldapbinddn, "
                + "ldapbindpasswd, ldapsearchattribute and ldapsearchfilter";
        if (hasSearchOptions && BaseDn is null)
            return "the options of a search require ldapbasedn";
        if (SearchAttribute is not null && Filter is not null)
            return "cannot use ldapsearchattribute together with ldapsearchfilter";
        return LdapFilter.IsValid(FilterTemplate) ? "" : $"invalid search filter \"{FilterTemplate}\"; see RFC 4515";
    }

    private LdapOptions WithOption(string word, ref string error)
    {
        var equalsIndex = word.IndexOf('=', StringComparison.Ordinal);
        var name = equalsIndex < 0 ? word : word[..equalsIndex];
        var value = equalsIndex < 0 ? "" : word[(equalsIndex + 1)..];
        var options = name switch
        {
            _ when equalsIndex < 0 => null,
            "ldapserver" => this with { Servers = value.Split(' ', StringSplitOptions.RemoveEmptyEntries) },
            "ldapport" when ParsePort(value) is { } port => this with { Port = port },
            "ldapscheme" when value is "ldap" or "LDAP" or "ldaps" => this with { UsesLdaps = value == "ldaps" },
            "ldaptls" => this with { TlsOption = value },
            "ldapprefix" => this with { Prefix = value },
            "ldapsuffix" => this with { Suffix = value },
            "ldapbasedn" => this with { BaseDn = value },
            "ldapbinddn" => this with { BindDn = value },
            "ldapbindpasswd" => this with { BindPassword = value },
            "ldapsearchattribute" => this with { SearchAttribute = value },
            "ldapsearchfilter" => this with { Filter = value },
            "ldapurl" => WithUrl(value, ref error),
            _ => null,
        };
        if (options is null)
        {
            error = name switch
            {
                "ldapport" when equalsIndex > 0 => $"ldapport {value} is not a valid port",
                "ldapscheme" when equalsIndex > 0 => $"invalid ldapscheme \"{value}\"; expected ldap or ldaps",
                // The word may be the rest of that password.
                _ when BindPassword is not null =>
                    "an unknown option follows ldapbindpasswd; quote a password with spaces",
                _ when equalsIndex < 0 => $"option \"{name}\" is not in name=value format",
                _ => $"{name} is not an LDAP option",
            };
        }

        return options ?? this;
    }

    private static int? ParsePort(string text) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port > 0 ? port : null;

    private static LdapScope? ParseScope(string text) =>
        text.ToUpperInvariant() switch
        {
            "" or "BASE" => LdapScope.Base,
            "ONE" or "ONELEVEL" => LdapScope.One,
            "SUB" or "SUBTREE" => LdapScope.Sub,
            "CHILDREN" or "SUBORD" or "SUBORDINATE" => LdapScope.Children,
            _ => null,
        };

    /// <summary><c>ldap[s]://HOST[:PORT]/BASE[?[ATTRIBUTE][?[SCOPE][?FILTER]]]</c>.</summary>
    private LdapOptions WithUrl(string url, ref string error)
    {
        var isLdaps = url.StartsWith("ldaps://", StringComparison.Ordinal);
        if (!isLdaps && !url.StartsWith("ldap://", StringComparison.Ordinal))
        {
            error = "ldapurl must begin with ldap:// or ldaps://";
            return this;
        }

        var rest = url[(url.IndexOf("://", StringComparison.Ordinal) + 3)..];
        var slashIndex = rest.IndexOf('/', StringComparison.Ordinal);
        var authority = slashIndex < 0 ? rest : rest[..slashIndex];
        string[] parts =
            slashIndex < 0 ? [] : [.. rest[(slashIndex + 1)..].Split('?', 4).Select(Uri.UnescapeDataString)];
        if (!Uri.TryCreate($"tcp://{authority}", UriKind.Absolute, out var hostAndPort))
        {
            error = "ldapurl has no valid host and port";
            return this;
        }

        if (ParseScope(parts.ElementAtOrDefault(2) ?? "") is not { } scope)
        {
            error = $"invalid scope \"{parts[2]}\" in ldapurl; expected base, one or sub";
            return this;
        }

        // A search without a base begins at the root, as in Active Directory's global catalog.
        var emptyBase = parts.Any(part => part.Length > 0) ? "" : null;
        return this with
        {
            UsesLdaps = isLdaps,
            Servers = [hostAndPort.DnsSafeHost],
            Port = hostAndPort.Port > 0 ? hostAndPort.Port : 0,
            BaseDn = parts is [{ Length: > 0 } @base, ..] ? @base : BaseDn ?? emptyBase,
            SearchAttribute = parts is [_, { Length: > 0 } attribute, ..] ? attribute : SearchAttribute,
            Scope = scope,
            Filter = parts is [_, _, _, { Length: > 0 } filter] ? filter : Filter,
        };
    }
}
