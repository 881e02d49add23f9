using Dcp.Server.Config.Ini;
using Dcp.Server.Config.Schema;
using Dcp.Server.Config.Secrets;

namespace Dcp.Server.Config;

/// <summary>
/// A configuration while it is read. Later entries replace earlier ones, and every value has its position.
/// </summary>
internal sealed class ConfigDraft
{
    private const string NodePrefix = "node ";

    /// <summary>Stands in place of the address of a removed node.</summary>
    private const string RemovedNodeAddress = "none";

    private readonly string _file;
    private readonly Dictionary<string, Position> _settingPositions = new(StringComparer.Ordinal);
    private readonly Dictionary<string, DatabaseConfig> _databases = new(StringComparer.Ordinal);
    private readonly Dictionary<string, UserConfig> _users = new(StringComparer.Ordinal);
    private readonly Dictionary<int, PeerConfig> _peers = [];
    private readonly List<IniEntry> _clusterEntries = [];
    private WebDraft? _web;
    private MetricsDraft? _metrics;
    private readonly Dictionary<string, FrontendDraft> _frontends = new(StringComparer.Ordinal);

    public ConfigDraft(string file, ProblemList problems)
    {
        _file = file;
        Problems = problems;
        Pooler = PoolerSettings.Default with { ConfFile = file };
    }

    public ProblemList Problems { get; }

    public PoolerSettings Pooler { get; private set; }

    /// <summary>The settings that were written, with the position of the last one.</summary>
    public IReadOnlyDictionary<string, Position> SettingPositions => _settingPositions;

    public Position FilePosition => new(_file, 0);

    /// <summary>The position of a setting, or of the file as a whole.</summary>
    public Position GetPosition(string setting) => _settingPositions.GetValueOrDefault(setting, FilePosition);

    /// <summary>Begins a section. An empty section counts too, so that its missing settings are reported.</summary>
    public void BeginSection(string section, Position at)
    {
        if (section == Sections.Web)
            _web ??= new WebDraft(at, Problems);
        else if (section == Sections.Metrics)
            _metrics ??= new MetricsDraft(at, Problems);
        else if (Sections.IsFrontend(section))
            _frontends.TryAdd(
                Sections.FrontendName(section),
                new FrontendDraft(Sections.FrontendName(section), at, Problems)
            );
    }

    public void Add(IniEntry rawEntry)
    {
        var entry = ValueSanitizer.Sanitize(rawEntry, Problems);
        switch (entry.Section)
        {
            case Sections.Pooler:
                ApplySetting(entry);
                break;
            case Sections.Databases:
                AddDatabase(entry);
                break;
            case Sections.Users:
                UserConfig initial = new()
                {
                    Name = entry.Name,
                    At = entry.At,
                    TextAsWritten = entry.Value,
                };
                if (ReadPairs(entry, initial, UserKeys.All) is { } user)
                    AddOrReplace(_users, entry.Name, user, u => u.At, $"user \"{entry.Name}\"");
                break;
            case Sections.Cluster:
                // 'dcp cluster' reads these entries. The pooler itself only needs the names of the nodes.
                _clusterEntries.Add(entry);
                break;
            case Sections.Web:
                _web!.Add(entry);
                break;
            case Sections.Metrics:
                _metrics!.Add(entry);
                break;
            case var section when Sections.IsFrontend(section):
                _frontends[Sections.FrontendName(section)].Add(entry);
                break;
            default:
                AddPeer(entry);
                break;
        }
    }

    public DcpConfig Build(UserList secrets, IReadOnlyList<string> files)
    {
        DatabaseConfig[] entries = [.. _databases.Values.Select(WithTargets)];
        return new()
        {
            Pooler = Pooler,
            Databases = entries
                .Where(entry => !WildcardEntry.IsWildcard(entry.Name))
                .ToDictionary(entry => entry.Name, StringComparer.Ordinal),
            SuffixEntries =
            [
                .. entries.Where(entry => WildcardEntry.IsWildcard(entry.Name) && entry.Name != WildcardEntry.CatchAll),
            ],
            FallbackEntry = entries.FirstOrDefault(entry => entry.Name == WildcardEntry.CatchAll),
            EntryListenAddresses = EntryAddress.CreateAll(entries, Problems),
            Users = _users,
            Peers = _peers,
            Frontends = [.. _frontends.Values.Select(frontend => frontend.Build())],
            Web = _web?.Build(),
            Metrics = _metrics?.Build(),
            ClusterEntries = _clusterEntries,
            ClusterNodes =
            [
                .. _clusterEntries
                    .Where(entry => entry.Name.StartsWith(NodePrefix, StringComparison.Ordinal))
                    .Select(entry => entry.Value == RemovedNodeAddress ? "" : entry.Name[NodePrefix.Length..].Trim()),
            ],
            Secrets = secrets,
            SettingPositions = _settingPositions,
            Files = files,
        };
    }

    private void ApplySetting(IniEntry entry)
    {
        if (SettingsTable.Find(entry.Name) is not { } setting)
        {
            Problems.Error(entry.At, SettingsTable.DescribeUnknown(entry.Name));
            return;
        }
        var previousSettings = Pooler;
        if (setting.Apply(Pooler, entry.Value) is not { } newSettings)
            Problems.Error(entry.At, setting.DescribeInvalidValue(entry.Value));
        else
            Pooler = newSettings;
        if (setting.DescribeLikelyMistake(entry.Value) is { } mistake)
            Problems.Warning(entry.At, mistake);
        if (
            _settingPositions.TryGetValue(setting.Name, out var previousPosition)
            && !setting.HasSameValue(previousSettings, Pooler)
        )
            Problems.Note(entry.At, $"{setting.Name} is already set at {previousPosition}; the last value applies");
        _settingPositions[setting.Name] = entry.At;
    }

    private void AddDatabase(IniEntry entry)
    {
        if (entry.Name == DcpConfig.ConsoleDatabase)
        {
            Problems.Error(entry.At, $"the database name \"{entry.Name}\" is reserved for the admin console");
            return;
        }
        DatabaseConfig initial = new()
        {
            Name = entry.Name,
            At = entry.At,
            TextAsWritten = entry.Value,
        };
        // The flavor is read first, whatever its position, so that other keys replace its defaults.
        var isCockroach = PairReader
            .Read(entry.Value, out _)
            .Exists(pair =>
                pair.Key == "flavor"
                && ValueKinds.Flavor.TryParse(pair.Value, out var flavor)
                && flavor == Flavor.CockroachDb
            );
        if (
            ReadPairs(entry, isCockroach ? CockroachDefaults.Apply(initial) : initial, DatabaseKeys.All)
            is not { } database
        )
            return;
        var hostCount = database.Host is null ? 1 : HostsKind.Split(database.Host).Count();
        if (database.Ports.Count > 1 && database.Ports.Count != hostCount)
            Problems.Error(
                entry.At,
                $"database \"{entry.Name}\": {database.Ports.Count} ports for {hostCount} hosts; specify one port, or one "
                    + "per host"
            );
        else
            AddOrReplace(_databases, entry.Name, database, d => d.At, $"database \"{entry.Name}\"");
        foreach (var host in HostsKind.Split(database.Host ?? ""))
        {
            if (HostsKind.FindPort(host) is { } port)
                Problems.ErrorIfStrict(entry.At, $"\"{entry.Name}\": host must not include a port; use port={port}");
            else if (host.Contains("://", StringComparison.Ordinal))
                Problems.ErrorIfStrict(
                    entry.At,
                    $"\"{entry.Name}\": host must be a host name or an address, not a URL; use host=... port=... "
                        + "dbname=..."
                );
        }
    }

    private void AddPeer(IniEntry entry)
    {
        if (!IntegerKind.TryParseCStyle(entry.Name, out var id) || id is < 1 or > PeerConfig.MaxId)
        {
            Problems.Error(entry.At, $"a peer's name must be its ID, from 1 to {PeerConfig.MaxId}");
            return;
        }
        if (ReadPairs(entry, new PeerConfig { Id = id, At = entry.At }, PeerKeys.All) is not { } peer)
            return;
        if (peer.Host.Length == 0)
            Problems.Error(entry.At, $"peer {id} has no host");
        else
            AddOrReplace(_peers, id, peer, p => p.At, $"peer {id}");
    }

    private void AddOrReplace<TName, TModel>(
        Dictionary<TName, TModel> models,
        TName name,
        TModel model,
        Func<TModel, Position> getPosition,
        string title
    )
        where TName : notnull
    {
        if (models.TryGetValue(name, out var existing))
            Problems.Note(
                getPosition(model),
                $"{title} is already defined at {getPosition(existing)}; the last entry applies"
            );
        models[name] = model;
    }

    /// <summary>Applies every pair of the entry to the model. Null after errors, which are all reported.</summary>
    private TModel? ReadPairs<TModel>(IniEntry entry, TModel model, IReadOnlyList<Key<TModel>> keys)
        where TModel : class
    {
        var pairs = PairReader.Read(entry.Value, out var error);
        var hasErrors = error is not null;
        if (error is not null)
        {
            // A setting on a line of its own reads as an entry without pairs.
            var advice = pairs.Count == 0 ? MisplacedNames.DescribeRightPlace(entry.Name) : null;
            Problems.Error(
                entry.At,
                advice is null
                    ? $"\"{entry.Name}\": {error}"
                    : $"this line is not an entry of [{entry.Section}]; {advice}"
            );
        }

        foreach (var (keyName, value) in pairs)
        {
            if (value is ['"', _, .., '"'] && !entry.Value.Contains($"'{value}'", StringComparison.Ordinal))
                Problems.Warning(
                    entry.At,
                    $"\"{entry.Name}\": the double quotes become part of the {keyName}; use single quotes instead"
                );
            var key = keys.FirstOrDefault(k => keyName == k.Name || keyName == k.Alias);
            if (key?.Apply(model, value) is { } newModel)
            {
                model = newModel;
                if (key.DescribeLikelyMistake(value) is { } mistake)
                    Problems.Warning(entry.At, $"\"{entry.Name}\": {mistake}");
            }
            else
            {
                hasErrors = true;
                Problems.Error(
                    entry.At,
                    $"\"{entry.Name}\": {(key is null ? DescribeUnknownKey(keyName, keys, pairs) : key.DescribeInvalidValue(value))}"
                );
            }
        }
        return hasErrors ? null : model;
    }

    private static string DescribeUnknownKey<TModel>(
        string keyName,
        IReadOnlyList<Key<TModel>> keys,
        List<KeyValuePair<string, string>> pairs
    )
        where TModel : class
    {
        if (MisplacedNames.FindForKey(keyName) is { } setting)
            return $"unknown key \"{keyName}\"; set {setting} in [pgbouncer] or in an entry of [databases]";
        var names = keys.Select(k => k.Name);
        var containsSecret = pairs.Exists(pair => NameSuggester.IsSecretKey(pair.Key));
        return NameSuggester.DescribeUnknownWithList("key", keyName, names, containsSecret);
    }

    private DatabaseConfig WithTargets(DatabaseConfig database)
    {
        string[] hosts = database.Host is null ? [Pooler.UnixSocketDir] : [.. HostsKind.Split(database.Host)];
        return CockroachDefaults.WithTlsCheck(database, database.Tls.ApplyTo(Pooler).ServerTlsSslMode) with
        {
            Targets =
            [
                .. hosts.Select((host, i) => new Target(host, database.Ports[database.Ports.Count == 1 ? 0 : i])),
            ],
        };
    }
}
