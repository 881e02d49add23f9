using System.Globalization;

namespace Dcp.Server.Config.Hba;

/// <summary>The depth of a search (RFC 4511, 4.5.1.2). The values are those of the protocol.</summary>
internal enum LdapScope : byte
{
    Base = 0,
    One = 1,
    Sub = 2,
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
    public bool UsesStartTls { get; private init; }

    /// <summary>
    /// The text before and after the user's name that makes the entry's name, for logins without a search.
    /// </summary>
    public string Prefix { get; private init; } = "";

    public string Suffix { get; private init; } = "";

    /// <summary>The base DN of the search for the user's entry; null for logins without a search.</summary>
    public string? BaseDn { get; private init; }

    /// <summary>The name with which dcp logs in to search; empty to search anonymously.</summary>
    public string BindDn { get; private init; } = "";

    public string BindPassword { get; private init; } = "";

    public string SearchAttribute { get; private init; } = "uid";

    /// <summary>
    /// The search filter, with <c>$username</c> in it; null to compare the attribute with the user's name.
    /// </summary>
    public string? Filter { get; private init; }

    public LdapScope Scope { get; private init; } = LdapScope.Sub;

    private string FilterTemplate => Filter ?? $"({SearchAttribute}={UserPlaceholder})";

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

        if (error.Length == 0 && tokens.HasUnclosedQuote)
            error = "unterminated quoted string";
        else if (error.Length == 0 && options.Servers.Count == 0)
            error = "either ldapserver or ldapurl is required";
        else if (error.Length == 0 && options is { UsesLdaps: true, UsesStartTls: true })
            error = "ldaps and ldaptls are mutually exclusive";
        else if (error.Length == 0 && options.BaseDn is not null && !LdapFilter.IsValid(options.FilterTemplate))
            error = $"invalid search filter \"{options.FilterTemplate}\"; see RFC 4515";
        if (error.Length > 0)
            return null;
        return options.Port > 0 ? options : options with { Port = options.UsesLdaps ? LdapsPort : PlainPort };
    }

    private LdapOptions WithOption(string word, ref string error)
    {
        var equalsIndex = word.IndexOf('=', StringComparison.Ordinal);
        var name = equalsIndex < 0 ? word : word[..equalsIndex];
        var value = equalsIndex < 0 ? "" : word[(equalsIndex + 1)..];
        var options = name switch
        {
            "ldapserver" => this with { Servers = value.Split(' ', StringSplitOptions.RemoveEmptyEntries) },
            "ldapport" when ParsePort(value) is { } port => this with { Port = port },
            "ldapscheme" => this with { UsesLdaps = value == "ldaps" },
            "ldaptls" => this with { UsesStartTls = value == "1" },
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
            error =
                name == "ldapport" ? $"ldapport {value} is not a valid port"
                // The word may be the rest of that password.
                : BindPassword.Length > 0 ? "an unknown option follows ldapbindpasswd; quote a password with spaces"
                : $"{name} is not an LDAP option";
        return options ?? this;
    }

    private static int? ParsePort(string text) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port > 0 ? port : null;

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
            error = "ldapurl has no host";
            return this;
        }

        return this with
        {
            UsesLdaps = isLdaps,
            Servers = [hostAndPort.DnsSafeHost],
            Port = hostAndPort.Port > 0 ? hostAndPort.Port : 0,
            BaseDn = parts is [{ Length: > 0 } @base, ..] ? @base : BaseDn,
            SearchAttribute = parts is [_, { Length: > 0 } attribute, ..] ? attribute : SearchAttribute,
            Scope = (parts is [_, _, var scope, ..] ? scope : "") switch
            {
                "sub" => LdapScope.Sub,
                "one" => LdapScope.One,
                _ => LdapScope.Base,
            },
            Filter = parts is [_, _, _, { Length: > 0 } filter] ? filter : Filter,
        };
    }
}
