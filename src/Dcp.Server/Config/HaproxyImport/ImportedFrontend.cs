using Dcp.Server.Config.Ini;
using Dcp.Server.Config.Schema;

namespace Dcp.Server.Config.HaproxyImport;

/// <summary>
/// A frontend of an haproxy.cfg, with everything that an entry of [databases] needs to take its place. Read from the
/// frontend's translation.
/// </summary>
internal sealed class ImportedFrontend
{
    /// <summary>The port of Patroni's REST API, where <c>/</c> also means the primary.</summary>
    private const int PatroniPort = 8008;

    private static readonly HashSet<string> s_supportedKeys = [.. DatabaseKeys.All.Select(key => key.Name)];

    private readonly List<BindAddress> _binds = [];
    private readonly List<Target> _servers = [];
    private readonly List<(string Option, string Reason)> _ignoredOptions = [];
    private readonly List<(string Option, string Reason)> _routingOptions = [];
    private readonly List<Target> _backups = [];

    /// <param name="line">The first line of its section in the haproxy.cfg.</param>
    internal ImportedFrontend(string section, int line, IReadOnlyList<IniEntry> entries)
    {
        (SectionName, LineNumber, Entries) = (section, line, entries);
        foreach (var entry in entries)
        {
            if (entry.Name == FrontendKeys.Bind && BindAddress.Parse(entry.Value) is { } bind)
                _binds.Add(bind);
            else if (entry.Name == "balance")
                ApplyBalance(entry.Value);
            else if (entry.Name == "accept_proxy")
                _ignoredOptions.Add(("accept-proxy", "list the load balancers in accept_proxy_from"));
            else if (entry.Name.StartsWith("server ", StringComparison.Ordinal))
                AddServer(entry);
        }

        // A server's own options take precedence over default_server.
        foreach (var entry in entries.Where(entry => entry.Name == "default_server"))
        {
            foreach (var (key, value) in FilterSupported(entry.Value))
                _ = DatabaseOptions.TryAdd(key, value);
        }

        Role = GetRole(DatabaseOptions);
        AddBackups(usesAll: entries.Any(entry => entry.Name == "allbackups"));
    }

    internal string SectionName { get; }

    internal string Name => Sections.FrontendName(SectionName);

    internal int LineNumber { get; }

    /// <summary>The frontend's lines, translated to dcp's format.</summary>
    internal IReadOnlyList<IniEntry> Entries { get; }

    internal IReadOnlyList<BindAddress> Binds => _binds;

    internal IReadOnlyList<Target> Servers => _servers;

    /// <summary>The frontend's options as equivalent keys of a [databases] entry.</summary>
    internal OrderedDictionary<string, string> DatabaseOptions { get; } = new(StringComparer.Ordinal);

    /// <summary>The role that its check asks for; null for any.</summary>
    internal SessionAttrs? Role { get; }

    /// <summary>Options that database entries do not support, each with the reason.</summary>
    internal IEnumerable<(string Option, string Reason)> IgnoredOptions => _ignoredOptions.Distinct();

    /// <summary>Such options that decide which host gets a client.</summary>
    internal IEnumerable<(string Option, string Reason)> RoutingOptions => _routingOptions.Distinct();

    /// <summary>Returns true if both frontends have the same servers and options.</summary>
    internal bool IsEquivalentTo(ImportedFrontend other) =>
        _servers.SequenceEqual(other._servers) && DatabaseOptions.ToHashSet().SetEquals(other.DatabaseOptions);

    private void ApplyBalance(string policy)
    {
        if (policy == "source")
            _ignoredOptions.Add(("balance source", "pooled server connections are shared by all clients"));
        else if (policy != "roundrobin")
            DatabaseOptions["load_balance_hosts"] = policy;
    }

    private void AddServer(IniEntry entry)
    {
        var words = entry.Value.Split(' ', 2);
        if (BindAddress.Parse(words[0]) is not { } address)
            return;
        var optionsText = words.Length > 1 ? words[1] : "";
        var isBackup = WordReader.Read(optionsText, out _)?.Any(option => option.Key == "backup") == true;
        (isBackup ? _backups : _servers).Add(address.Target);
        foreach (var (key, value) in FilterSupported(optionsText, skipsBackup: true))
        {
            if (!DatabaseOptions.TryAdd(key, value) && DatabaseOptions[key] != value)
                (DecidesHost(key, value) ? _routingOptions : _ignoredOptions).Add(
                    ($"{key}={value} of {entry.Name}", "all hosts of a database entry share the same options")
                );
        }
    }

    /// <summary>Returns the options that database entries support too, and records the rest as ignored.</summary>
    private IEnumerable<(string Key, string Value)> FilterSupported(string optionsText, bool skipsBackup = false)
    {
        foreach (var (word, value) in WordReader.Read(optionsText, out _) ?? [])
        {
            var key = word.Replace('-', '_');
            if (s_supportedKeys.Contains(key))
                yield return (key, value);
            else if (!(skipsBackup && key == "backup"))
                (DecidesHost(key, value) ? _routingOptions : _ignoredOptions).Add((word, GetIgnoreReason(key)));
        }
    }

    /// <summary>
    /// Adds the backup servers behind the others. "The first host that is up" means the same if one server is no
    /// backup. If the check asks for a role, the order decides nothing about writes.
    /// </summary>
    private void AddBackups(bool usesAll)
    {
        if (_backups.Count == 0)
            return;
        if (_servers.Count <= 1 && (!usesAll || _backups.Count == 1))
            DatabaseOptions["load_balance_hosts"] = "first";
        else
            (Role is null ? _routingOptions : _ignoredOptions).Add(
                ("backup", "a database entry uses either all its hosts or the first one that is up")
            );
        _servers.AddRange(_backups);
    }

    private static bool DecidesHost(string key, string value) =>
        key is "backup" or "disabled" or "agent_port" or "check" or "check_status" or "check_query" or "check_expect"
        || (key, value) is ("weight", "0");

    private static string GetIgnoreReason(string key) =>
        key switch
        {
            "maxconn" => "the pool size limits connections",

            "send_proxy" or "send_proxy_v2" or "check_send_proxy" => "there is no longer a proxy behind dcp",
            _ => "database hosts have no equivalent option",
        };

    /// <summary>The role for which a check asks Patroni or PostgreSQL.</summary>
    private static SessionAttrs? GetRole(OrderedDictionary<string, string> keys)
    {
        if (!keys.TryGetValue("check", out var check) || CheckMethod.Parse(check) is not { } method)
            return null;
        if (method.Kind == CheckKind.Query)
            return keys.GetValueOrDefault("check_expect") switch
            {
                "f" => SessionAttrs.ReadWrite,
                "t" => SessionAttrs.Standby,
                _ => null,
            };
        return method.Kind != CheckKind.Http
            ? null
            : method.Path.Split('?')[0] switch
            {
                "/primary" or "/master" or "/read-write" => SessionAttrs.ReadWrite,
                "/" when method.Port == PatroniPort => SessionAttrs.ReadWrite,
                "/replica" or "/sync" or "/synchronous" or "/async" or "/asynchronous" or "/quorum" =>
                    SessionAttrs.Standby,
                _ => null,
            };
    }
}
