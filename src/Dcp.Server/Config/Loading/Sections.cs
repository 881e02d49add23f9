using Dcp.Server.Config.Schema;

namespace Dcp.Server.Config;

/// <summary>The sections of a configuration file.</summary>
internal static class Sections
{
    public const string Pooler = "pgbouncer";
    public const string Databases = "databases";
    public const string Users = "users";
    public const string Peers = "peers";
    public const string Cluster = "cluster";
    public const string Web = "web";
    public const string Metrics = "metrics";

    private static readonly string[] KnownNames = [Pooler, Databases, Users, Peers, Cluster, Web, Metrics];
    private static readonly string ValidSectionsHint =
        $"valid sections are {string.Join(", ", KnownNames.Select(name => $"[{name}]"))} and [frontend NAME]";

    /// <summary>
    /// The section has named items: <c>node ha1 = …</c>, <c>server pgb1 = …</c>, <c>user anna = …</c>.
    /// </summary>
    public static bool HasNamedItems(string name) => name is Cluster or Web or Metrics || IsFrontend(name);

    public static bool IsFrontend(string name) => name.Split(' ', '\t')[0] == FrontendConfig.SectionKeyword;

    public static string FrontendName(string section) => section[FrontendConfig.SectionKeyword.Length..].Trim();

    /// <summary>The reason why a section cannot be used; null if it can.</summary>
    public static string? Validate(string name)
    {
        if (KnownNames.Contains(name))
            return null;
        var truncatedName = SettingsTable.Truncate(name);
        if (IsFrontend(name))
            return
                FrontendName(name).All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-' or '.' or ':')
                && FrontendName(name).Length is > 0 and <= 64
                ? null
                : $"section [{truncatedName}]: a frontend needs a name of up to 64 letters, digits and _-.:, "
                    + "as in [frontend pgsql_in]";
        return $"unknown section [{truncatedName}]{NameSuggester.FormatSuggestion(name, KnownNames)}; {ValidSectionsHint}";
    }
}
