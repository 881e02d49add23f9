using Dcp.Server.Config.Schema;

namespace Dcp.Server.Config;

/// <summary>dcp's own variables: a URL for the database, and one for each key of the settings tables.</summary>
internal static class DcpVariables
{
    /// <summary>The variable that many platforms use. It is ignored when there is a configuration file.</summary>
    internal const string CommonUrlVariable = "DATABASE_URL";

    private const string UrlVariable = "DCP_DATABASE_URL";
    internal const string PasswordVariable = "DCP_DATABASE_PASSWORD";
    internal const string DatabasesVariable = "DCP_DATABASES";
    private const string UsersVariable = "DCP_USERS";
    internal const string UserListVariable = "DCP_USERLIST";

    /// <summary>The keys that have a variable each.</summary>
    private static readonly (string Variable, string Section, string Key)[] s_keyVariables =
    [
        .. from setting in SettingsTable.All
        where setting.Name != "conffile"
        select (GetVariableName(setting.Name), Sections.Pooler, setting.Name),
        .. WebKeys.All.Select(key => (GetVariableName($"web_{key.Name}"), Sections.Web, key.Name)),
        .. MetricsKeys.All.Select(key => (GetVariableName($"metrics_{key.Name}"), Sections.Metrics, key.Name)),
    ];

    /// <summary>Keys with a name of the user's choice, and the character that an underscore stands for in it.</summary>
    private static readonly (string Section, string Keyword, char Separator)[] s_namedKeys =
    [
        (Sections.Web, "user", '_'),
        (Sections.Web, "token", '_'),
        (Sections.Metrics, "header", '-'),
        (Sections.Metrics, "attribute", '.'),
    ];

    internal static string GetVariableName(string setting) => EnvironmentVariables.Prefix + setting.ToUpperInvariant();

    internal static bool SpecifiesDatabase(EnvironmentVariables variables) =>
        variables.HasAny(EnvironmentVariables.UrlArgumentsVariable, UrlVariable, DatabasesVariable);

    /// <summary>The variables that would change a setting.</summary>
    internal static IEnumerable<string> FindSettingVariables(EnvironmentVariables variables) =>
        s_keyVariables.Select(key => key.Variable).Where(name => variables.HasAny(name));

    /// <summary>Sets the defaults that differ without a file: those that a new installation would choose.</summary>
    internal static void SetDefaults(VariableEntries entries)
    {
        Position at = new("default without a file", 0);
        var isInContainer = entries.Variables.IsInContainer;
        entries.SetDefaults(
            at,
            ("listen_addr", isInContainer ? "*" : "127.0.0.1"),
            ("auth_type", "scram-sha-256"),
            ("pool_mode", "transaction"),
            ("max_client_conn", "1000"),
            ("tcp_keepidle", "60"),
            ("tcp_keepintvl", "10"),
            ("tcp_keepcnt", "3")
        );
        if (isInContainer)
            ImageFiles.UseUserList(ImageFiles.DcpDirectory, entries, at);
    }

    /// <summary>Reads the variables. They replace the entries that are already there.</summary>
    /// <param name="mayUseCommonUrl">DATABASE_URL counts if none of dcp's variables names a database.</param>
    internal static void Read(VariableEntries entries, bool mayUseCommonUrl)
    {
        var urlVariables = ReadUrls(entries, mayUseCommonUrl);
        var urls = UrlEntry.AddAll(urlVariables, entries, _ => []);
        entries.AddLines(Sections.Databases, entries.Read(DatabasesVariable));
        entries.AddLines(Sections.Users, entries.Read(UsersVariable));
        foreach (var (variable, section, key) in s_keyVariables)
        {
            var mayBeEmpty =
                section == Sections.Pooler && SettingsTable.Find(key)!.Apply(PoolerSettings.Default, "") is not null;
            entries.Add(section, key, entries.Read(variable, mayBeEmpty));
        }

        foreach (var name in entries.UnreadNames.Select(VariableEntries.WithoutFileSuffix).Distinct().ToArray())
            ReadNamedKey(name, entries);
        if (urls.Count > 0)
            UrlUsers.AddAll(urls, urlVariables[0].At, entries);
        entries.AddUsers(entries.Read(UserListVariable));
        ReportUnknown(entries);
    }

    private static Variable[] ReadUrls(VariableEntries entries, bool mayUseCommonUrl)
    {
        var dcpUrl = entries.Read(UrlVariable);
        if (entries.Read(EnvironmentVariables.UrlArgumentsVariable) is { } commandLine)
            return [.. commandLine.Value.Split('\n').Select(url => new Variable(url, new Position("command line", 0)))];
        if (mayUseCommonUrl && !SpecifiesDatabase(entries.Variables))
            dcpUrl = entries.Read(CommonUrlVariable);
        return dcpUrl is null ? [] : [dcpUrl];
    }

    private static void ReadNamedKey(string variable, VariableEntries entries)
    {
        foreach (var (section, keyword, separator) in s_namedKeys)
        {
            var prefix = GetVariableName($"{section}_{keyword}_");
            if (variable.Length > prefix.Length && variable.StartsWith(prefix, StringComparison.Ordinal))
                entries.Add(
                    section,
                    $"{keyword} {variable[prefix.Length..].ToLowerInvariant().Replace('_', separator)}",
                    entries.Read(variable)
                );
        }
    }

    /// <summary>Only a warning, because other programs and scripts may use the same prefix.</summary>
    private static void ReportUnknown(VariableEntries entries)
    {
        string[] controlVariables =
        [
            EnvironmentVariables.ContainerVariable,
            EnvironmentVariables.OverrideVariable,
            "DCP_DAEMON",
        ];
        string[] knownVariables =
        [
            UrlVariable,
            PasswordVariable,
            DatabasesVariable,
            UsersVariable,
            UserListVariable,
            .. s_keyVariables.Select(key => key.Variable),
        ];
        foreach (var name in entries.UnreadNames.Except(controlVariables))
        {
            if (!name.StartsWith(EnvironmentVariables.Prefix, StringComparison.Ordinal))
                continue;
            var closest = NameSuggester.FindClosest(StripPrefix(name), knownVariables.Select(StripPrefix));
            entries.Problems.Warning(
                new Position(name, 0),
                VariableEntries.WithoutFileSuffix(name) == PasswordVariable
                        ? $"this variable has no effect without {UrlVariable}"
                    : MisplacedNames.DescribeRightPlace(StripPrefix(name)) is { } advice ? $"unknown variable; {advice}"
                    : closest is null ? "unknown variable; see 'dcp help environment'"
                    : $"unknown variable; did you mean {GetVariableName(closest)}?"
            );
        }

        static string StripPrefix(string name) => name[EnvironmentVariables.Prefix.Length..].ToLowerInvariant();
    }
}
