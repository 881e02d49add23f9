using System.Text.RegularExpressions;
using Dcp.Server.Config;
using Dcp.Server.Config.Schema;
using Dcp.Tests.Conventions;

namespace Dcp.Tests.Config;

/// <summary>
/// Keeps the tables of docs/settings.md equal to the tables in the code. With DCP_WRITE_DOCS=1 in the environment the
/// test writes them instead of comparing.
/// </summary>
public sealed partial class ConfigurationDocTests
{
    private static readonly string[] s_healthCheckKeys =
    [
        .. CheckKeys.For<TargetEntry>(target => target.Check, (target, _) => target).Select(key => key.Name),
    ];

    /// <summary>The settings that most users need, in the order in which they need them.</summary>
    private static readonly string[] s_commonSettings =
    [
        "listen_addr",
        "listen_port",
        "unix_socket_dir",
        "defaults",
        "pool_mode",
        "default_pool_size",
        "max_client_conn",
        "max_host_connections",
        "max_abandoned_connections",
        "auth_type",
        "auth_file",
        "auth_user",
        "admin_users",
        "stats_users",
        "client_tls_sslmode",
        "client_tls_cert_file",
        "client_tls_key_file",
        "server_tls_sslmode",
        "server_tls_ca_file",
        "query_wait_timeout",
        "idle_transaction_timeout",
        "shutdown_timeout",
        "tcp_keepidle",
        "tcp_keepintvl",
        "tcp_keepcnt",
        "observe_traffic",
    ];

    /// <summary>The keys that most database entries need, in the order in which they need them.</summary>
    private static readonly string[] s_commonKeys =
    [
        "host",
        "port",
        "dbname",
        "user",
        "password",
        "pool_mode",
        "pool_size",
        "target_session_attrs",
        "check",
        "check_user",
        "check_password",
    ];

    /// <summary>Settings and database keys that <c>defaults</c> chooses, or that serve special cases.</summary>
    private static readonly string[] s_advancedNames =
    [
        "cancel_waiting",
        "evict_for_drop_database",
        "any_startup_parameter",
        "server_fast_login",
        "log_async",
        "host_guaranteed",
        "cluster_guaranteed",
        "lag_inter",
        "node_list_inter",
        "password_timeout",
        "max_abandoned_connections",
        "cancel_abandoned",
        "retry_serialization",
        "auto_pool_size_min",
        "auto_pool_size_max",
        "auto_pool_signals",
        "auto_pool_cores",
    ];

    /// <summary>Long forms of what a value may be, which the page explains once.</summary>
    private static readonly (string LongForm, string Abbreviate)[] s_abbreviations =
    [
        (", or -1 for the default", ""),
        (", or a comma-separated list with one port per host", ""),
        ("an http:// or https:// URL without a user name or password", "URL"),
        ("an entry in [databases]; cannot use the reserved \"pgbouncer\" database as an auth_dbname", "entry"),
        ($"a comma-separated list of {BindAddress.AllowedForms}", "addresses"),
        ("a readable file containing 64 to 128 hexadecimal digits", "key file"),
        ("a host name, an address, /directory or @name, or a comma-separated list of them", "hosts"),
        ("a host name, an address, /directory or @name", "host"),
        ("a directory, @name for an abstract socket, or empty for none", "directory"),
        ("a user name", "user"),
        ("; not 0", ""),
        ("0 or 1 (also off/on, no/yes, false/true)", "boolean"),
        ("no value, 0 or 1", "boolean"),
        ("whole milliseconds, or a number with ms, s, min, h or d", "time in ms"),
        ("whole seconds, or a number with ms, s, min, h or d", "time"),
        ("seconds, or a number with ms, s, min, h or d", "time"),
        ("an integer of at least 0", "number"),
        ("an integer of at least 1", "number"),
        ("a comma-separated list of", "list of"),
        ("a file name", "file"),
        ("an SQL query", "query"),
        ("any text", "text"),
    ];

    public static TheoryData<string> Parts =>
        [
            "common",
            "advanced",
            "advanced keys",
            "pools",
            "time limits",
            "logins and console",
            "process",
            "log",
            "TLS",
            "network",
            "peers by DNS",
            "no effect",
            "databases",
            "login keys",
            "pool keys",
            "session keys",
            "routing and retry keys",
            "standby keys",
            "cockroachdb keys",
            "users",
            "checks",
            "peers",
            "frontend",
            "server",
            "web",
            "metrics",
        ];

    [Theory]
    [MemberData(nameof(Parts))]
    public void The_page_has_every_setting_with_its_default_and_its_meaning(string part) =>
        GeneratedPart.Check("docs/settings.md", part, FormatTable(part));

    [Fact]
    public void The_README_s_example_needs_only_common_settings_and_keys()
    {
        var example = Sample.Parse("", Repository.Read("README.md")).Single(sample => sample.Language == "ini").Text;

        var names = NameRegex().Matches(example.Split("[web]")[0]).Select(match => match.Value).ToList();

        Assert.Contains("idle_transaction_timeout", names);
        Assert.Empty(names.Except([.. s_commonSettings, .. s_commonKeys, "app"]));
    }

    private static string FormatTable(string part) =>
        part switch
        {
            _ when part is "databases" or "checks" || part.EndsWith(" keys", StringComparison.Ordinal) => FormatKeys(
                DatabaseKeys
                    .All.Where(key => GetSection(key) == part)
                    .OrderBy(key => Array.IndexOf(s_commonKeys, key.Name)),
                listsCheckKeys: true
            ),
            "users" => FormatKeys(UserKeys.All),
            "peers" => FormatKeys(PeerKeys.All),
            "frontend" => FormatKeys(FrontendKeys.All),
            "server" => FormatKeys(TargetKeys.All),
            "web" => FormatKeys(WebKeys.All),
            "metrics" => FormatKeys(MetricsKeys.All),
            "no effect" => FormatIgnoredSettings(),
            _ => FormatSettings(part),
        };

    /// <summary>Groups settings by task. Within a section they keep the code's order, most important first.</summary>
    private static string GetSection(Setting setting) =>
        setting.Name switch
        {
            _ when setting.NoEffectReason is not null => "no effect",
            var name when s_commonSettings.Contains(name) => "common",
            var name when s_advancedNames.Contains(name) => "advanced",
            var name when name.Contains("tls", StringComparison.Ordinal) => "TLS",
            "logfile" or "verbose" or "stats_period" or "track_statements" => "log",
            ['l', 'o', 'g', '_', ..] or ['s', 'y', 's', 'l', 'o', 'g', ..] => "log",
            _ when PoolSettings.All.Contains(setting) => "pools",
            _ when TimeoutSettings.All.Contains(setting) => "time limits",
            _ when AccessSettings.All.Contains(setting) => "logins and console",
            _ when ProcessSettings.All.Contains(setting) => "process",
            _ when PeerSettings.All.Contains(setting) => "peers by DNS",
            _ => "network",
        };

    /// <summary>Groups an entry's keys by feature.</summary>
    private static string GetSection(Key<DatabaseConfig> key) =>
        key.Name switch
        {
            var name when s_commonKeys.Contains(name) => "databases",
            var name when s_advancedNames.Contains(name) => "advanced keys",
            var name when s_healthCheckKeys.Contains(name) => "checks",
            _ when ReadsKeys.All.Contains(key) => "standby keys",
            _ when PasswordKeys.All.Contains(key) || TlsKeys.All.Contains(key) || IdentityKeys.All.Contains(key) =>
                "login keys",
            "auth_user" or "auth_query" or "auth_dbname" => "login keys",
            "server_tls_sslnegotiation" or "channel_binding" or "require_auth" => "login keys",
            "transaction_state" or "track_sequences" or "harmless_functions" or "connect_query" => "session keys",
            "pinned_overflow" or "server_clean_always" or "server_audit_delay" => "session keys",
            "client_encoding" or "datestyle" or "timezone" or "application_name" or "options" => "session keys",
            "load_balance_hosts" or "slowstart" or "on_marked_down" or "listen" or "by_application" =>
                "routing and retry keys",
            "retry_transactions" or "retry_drained" => "routing and retry keys",
            "flavor" or "move_sessions" or "follower_reads" or "virtual_clusters" => "cockroachdb keys",
            "locality" or "node_list" or "node_vcpus" => "cockroachdb keys",
            _ => "pool keys",
        };

    private static string FormatSettings(string part) =>
        GeneratedPart.FormatTable(
            "setting | type | default | description",
            from setting in PoolSettings
                .All.Concat(TimeoutSettings.All)
                .Concat(AccessSettings.All)
                .Concat(ProcessSettings.All)
                .Concat(NetworkSettings.All)
                .Concat(PeerSettings.All)
            where GetSection(setting) == part
            orderby Array.IndexOf(s_commonSettings, setting.Name)
            let value = setting.DefaultText is { Length: > 0 } text ? $"`{text}`" : ""
            let restartNote = setting.IsChangeable ? "" : " *(restart)*"
            select $"<a id=\"{setting.Name}\"></a>`{setting.Name}` | {Abbreviate(setting.AllowedValues)} | {value} | "
                + $"{FormatDescription(setting)}{restartNote}"
        );

    private static string FormatIgnoredSettings() =>
        GeneratedPart.FormatTable(
            "setting | reason",
            from setting in SettingsTable.All
            where setting.NoEffectReason is not null
            group $"`{setting.Name}`" by setting.NoEffectReason into sameRow
            select $"{string.Join(", ", sameRow)} | {sameRow.Key}"
        );

    /// <summary>Keys with the same meaning, such as those that replace a setting, share a row.</summary>
    private static string FormatKeys<TModel>(IEnumerable<Key<TModel>> keys, bool listsCheckKeys = false)
        where TModel : class =>
        GeneratedPart.FormatTable(
            "key | type | description",
            from key in keys
            where listsCheckKeys || !s_healthCheckKeys.Contains(key.Name)
            group key by FormatDescription(key) into sameRow
            let names = sameRow.Select(key => $"`{key.Name}`")
            let valueTypes = sameRow.Select(key => Abbreviate(key.AllowedValues)).Distinct().ToArray()
            select $"{string.Join(", ", names)} | {(valueTypes is [var onlyType] ? onlyType : "varies")} | {sameRow.Key}"
        );

    /// <summary>Formats a key's description, turning page names into links.</summary>
    private static string FormatDescription<TModel>(Key<TModel> key)
        where TModel : class =>
        PageRegex().Replace(key.Description, link => $"[{ReadTitle(link)}]({link.Groups["target"].Value})");

    /// <summary>The heading of the linked section, or else the page's title.</summary>
    private static string ReadTitle(Match link) =>
        Repository
            .Read($"docs/{link.Groups["page"].Value}")
            .Split('\n')
            .Where(line => line.StartsWith('#'))
            .Select(line => line.TrimStart('#', ' '))
            .First(title =>
                !link.Groups["section"].Success
                || title.Replace(' ', '-').Equals(link.Groups["section"].Value, StringComparison.OrdinalIgnoreCase)
            );

    private static string Abbreviate(string allowed) =>
        BytesRegex()
            .Replace(
                s_abbreviations.Aggregate(allowed, (text, abbreviation) =>
                    text.Replace(abbreviation.LongForm, abbreviation.Abbreviate)
                ),
                "size"
            );

    [GeneratedRegex(@"docs/(?<target>(?<page>[\w-]+\.md)(#(?<section>[\w-]+))?)")]
    private static partial Regex PageRegex();

    [GeneratedRegex("[a-z_]+(?= ?=)")]
    private static partial Regex NameRegex();

    [GeneratedRegex("^[0-9]+ to [0-9]+ bytes, .*GB$")]
    private static partial Regex BytesRegex();
}
