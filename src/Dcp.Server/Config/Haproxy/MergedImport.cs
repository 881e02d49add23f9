using System.Net;
using System.Text;
using Dcp.Server.Config.Ini;
using Dcp.Server.Config.Table;

namespace Dcp.Server.Config.Haproxy;

/// <summary>
/// Merges a pgbouncer.ini with the haproxy.cfg in front of it or behind it. The entries of [databases] get the hosts of
/// the databases, and HAProxy's ports as addresses of their own. Everything else in the pgbouncer.ini stays as it is.
/// </summary>
public sealed class MergedImport
{
    private readonly DcpConfig _config;
    private readonly string _haproxy;
    private readonly HaproxyRemarks _remarks;
    private readonly ProblemList _problems = new();
    private readonly List<ImportedFrontend> _frontends;

    /// <summary>The frontends whose servers are PgBouncers.</summary>
    private readonly List<ImportedFrontend> _toPoolers;

    /// <summary>The frontends that stay, because an entry in their place could let more clients in.</summary>
    private readonly HashSet<ImportedFrontend> _kept = [];

    private readonly HashSet<ImportedFrontend> _replaced = [];
    private readonly HashSet<string> _names;
    private readonly HashSet<string> _advice = [];

    private MergedImport(DcpConfig config, string haproxy, List<ImportedFrontend> frontends)
    {
        (_config, _haproxy, _frontends) = (config, haproxy, frontends);
        _remarks = new HaproxyRemarks(haproxy, _problems);
        _names = [.. config.Entries.Select(entry => entry.Name)];
        _toPoolers = frontends.FindAll(frontend =>
            LeadsToPoolers(frontend) && !config.Entries.Any(entry => LeadsTo(entry, frontend))
        );
        foreach (var frontend in frontends)
        {
            if (WhyKept(frontend) is not { } why)
                continue;
            _kept.Add(frontend);
            _problems.Warning(
                new Position(haproxy, frontend.Line),
                $"{frontend.Name} stays a frontend, without pooling: {why}"
            );
        }

        _toPoolers.RemoveAll(_kept.Contains);
    }

    /// <summary>Reads both files. The text is null exactly when a problem is an error.</summary>
    public static (string? Text, IReadOnlyList<ConfigProblem> Problems) Translate(string pooler, string haproxy)
    {
        var (translation, said) = HaproxyImport.Translate(haproxy);
        if (translation is null)
            return (null, said);
        var (config, wrong) = ConfigLoader.Load(pooler);
        if (config is null || TextFile.Read(pooler, TextFile.LongestConfig, out _, out _) is not { } text)
            return (null, wrong);
        var sections = HaproxyFile.Read(TextFile.Read(haproxy, TextFile.LongestConfig, out _, out _) ?? "");
        MergedImport import = new(config, haproxy, [.. FrontendsOf(translation, sections)]);
        var merged = import.Merge(pooler, text);
        var own = import._problems.ToList();
        StringBuilder result = new();
        result.Append($"; made by 'dcp import' from {Path.GetFileName(pooler)} and {Path.GetFileName(haproxy)}\n");
        foreach (var problem in said.Where(problem => problem.Severity != ProblemSeverity.Note).Concat(own))
            result.Append($"; {problem with { File = Path.GetFileName(problem.File) }}\n");
        result.Append('\n').Append(merged);
        List<ConfigProblem> errors =
        [
            .. from problem in ConfigLoader.LoadText($"{result}", pooler).Problems
            where problem.Severity == ProblemSeverity.Error
            select problem with
            {
                Line = 0,
                Text = $"the result would be wrong: {problem.Text}",
            },
        ];
        return (errors.Count > 0 ? null : $"{result}", [.. said, .. own, .. errors]);
    }

    private static IEnumerable<ImportedFrontend> FrontendsOf(string translation, HaproxySections sections)
    {
        IniReader reader = new(new ProblemList(), Sections.WhyNot);
        reader.ReadText(translation, "");
        return from section in reader.Entries.GroupBy(entry => entry.Section)
            where Sections.IsFrontend(section.Key)
            let name = Sections.FrontendName(section.Key)
            let line = sections.First("frontend", name) ?? sections.First("listen", name)
            select new ImportedFrontend(section.Key, line?.Number ?? 0, [.. section]);
    }

    /// <summary>
    /// The reason why dcp's own login at the frontend's addresses could be weaker than the present one; null if there
    /// is none.
    /// </summary>
    private string? WhyKept(ImportedFrontend frontend)
    {
        var type = _config.Pooler.AuthType;
        var hasOpenRule = type == AuthType.Hba && frontend.Binds.Any(bind => _config.Hba.AsksNoSecret(bind.IsUnix));
        // PgBouncer has seen HAProxy's address. With the clients' own addresses, other rules may match.
        if (_toPoolers.Contains(frontend))
            return hasOpenRule ? "a rule of auth_hba_file could let its clients in without a password" : null;
        var ways = _frontends.FindAll(other => other.Servers.SequenceEqual(frontend.Servers));
        var entries = _config.Entries.Where(entry => ways.Exists(way => LeadsTo(entry, way))).ToList();
        if (entries.Count == 0)
            return null;
        const string now = "the database checks its clients now, and";
        if (type is AuthType.Trust or AuthType.Any)
            return $"{now} this auth_type would let them in without a password";
        if (hasOpenRule)
            return $"{now} a rule of auth_hba_file could let them in without a password";
        return entries.Find(entry => entry.User is not null) is { } forced
            ? $"{now} the entry {forced.Name} would give them all the rights of user {forced.User}"
            : null;
    }

    /// <summary>The text of the pgbouncer.ini with its new entries.</summary>
    private string Merge(string file, string text)
    {
        IniReader reader = new(new ProblemList(), Sections.WhyNot);
        reader.ReadFile(file);
        var written = reader.Entries.DistinctBy(entry => entry.At).ToDictionary(entry => entry.At);
        var lines = text.Split('\n');
        StringBuilder more = new();
        foreach (var entry in _config.Entries)
        {
            if (Replace(new ImportedEntry(entry.Name, entry, written[entry.At].Value)) is not { Count: > 0 } entries)
                continue;
            if (entry.At.File == file)
                lines[entry.At.Line - 1] = string.Join('\n', entries);
            else
                more.Append(more.Length == 0 ? "\n[databases]\n" : "").AppendJoin('\n', entries).Append('\n');
        }

        if (_replaced.Count + _kept.Count == 0)
            _problems.Warning(
                new Position(_haproxy, 0),
                "no entry of [databases] leads to HAProxy, and HAProxy does not lead to listen_port: its frontends "
                    + "stay as they are"
            );
        foreach (var frontend in _frontends.Where(frontend => !_replaced.Contains(frontend)))
        {
            more.Append($"\n[{frontend.Section}]\n");
            foreach (var entry in frontend.Entries)
                more.Append($"{entry.Name} = {entry.Value}\n");
        }

        foreach (var advice in _advice)
            _problems.Note(new Position(_haproxy, 0), advice);
        AddNodes(more);
        return $"{string.Join('\n', lines).TrimEnd()}\n{more}";
    }

    /// <summary>
    /// The entry with its new hosts and addresses, followed by entries for the other roles of the same hosts. Empty if
    /// HAProxy has nothing to do with it.
    /// </summary>
    private List<ImportedEntry> Replace(ImportedEntry entry)
    {
        var behind = _frontends.Find(frontend => LeadsTo(entry.Config, frontend));
        var ways = behind is null
            ? _toPoolers
            : _frontends.FindAll(frontend => frontend.Servers.SequenceEqual(behind.Servers));
        if (ways.Count == 0)
            return [];
        var first = behind ?? ways.Find(way => way.Role != SessionAttrs.Standby) ?? ways[0];
        if (behind is null && !entry.Config.Targets.All(target => IsOfPooler(target, first)))
        {
            // All PgBouncers lead to the same hosts, whatever HAProxy has asked for.
            Listen(entry, ways, isFirst: true);
            return [entry];
        }

        if (!ways.TrueForAll(_kept.Contains))
            _advice.Add(
                behind is null
                    ? "the databases are asked from this host now: their pg_hba.conf has to let it in"
                    : "clients of HAProxy's ports log in to dcp now: auth_file has to have their users, and [databases] "
                        + "their databases"
            );
        List<ImportedEntry> entries = [];
        foreach (var alike in ways.GroupBy(way => ways.Find(way.IsLike)!).OrderBy(alike => !alike.Contains(first)))
        {
            var isFirst = alike.Contains(first);
            if (!isFirst && (alike.All(_kept.Contains) || alike.Any(way => HasOther(entry.Config, way))))
                continue;
            var own = isFirst ? entry : entry.Named(NewName(entry.Name, alike.Key));
            SetHosts(own, alike.Key, behind is null ? entry.Config.Ports[0] : null);
            Listen(own, [.. alike], isFirst);
            entries.Add(own);
        }

        return entries;
    }

    /// <summary>Another entry for the same database already leads to the frontend.</summary>
    private bool HasOther(DatabaseConfig entry, ImportedFrontend frontend) =>
        _config.Entries.Any(other => other.DbName == entry.DbName && LeadsTo(other, frontend));

    /// <param name="port">The port of the databases on the hosts of PgBouncers; null for that of the servers.</param>
    private void SetHosts(ImportedEntry entry, ImportedFrontend from, int? port)
    {
        int[] ports = [.. from.Servers.Select(server => port ?? server.Port)];
        entry.Set("host", string.Join(',', from.Servers.Select(server => server.Host)));
        entry.Set("port", ports.Distinct().Count() == 1 ? $"{ports[0]}" : string.Join(',', ports));
        if (from.Role is { } role)
            entry.Set("target_session_attrs", Kinds.SessionAttrs.Format(role));
        // A check of the PgBouncer's own port asks the database instead.
        var ofPooler = $"://:{_config.Pooler.ListenPort}";
        foreach (var (key, value) in from.Keys)
        {
            var isOfPooler = port is not null && value.EndsWith(ofPooler, StringComparison.Ordinal);
            entry.Set(key, isOfPooler ? value[..^ofPooler.Length] : value);
        }

        foreach (var (what, why) in from.LeftOut)
            _remarks.LeftOut(from.Line, what, why);
    }

    /// <summary>Adds the frontends' addresses to an entry.</summary>
    private void Listen(ImportedEntry entry, IReadOnlyList<ImportedFrontend> frontends, bool isFirst)
    {
        List<BindAddress> binds = [];
        foreach (var frontend in frontends.Except(_kept))
        {
            _replaced.Add(frontend);
            foreach (var bind in frontend.Binds)
            {
                if (bind.IsUnix || bind.Port != _config.Pooler.ListenPort)
                    binds.Add(bind);
                else if (!isFirst)
                    _remarks.LeftOut(frontend.Line, $"bind {bind}", "listen_port is the same: change one of them");
            }
        }

        if (binds.Count > 0)
            entry.Set("listen", string.Join(',', binds));
    }

    private string NewName(string name, ImportedFrontend frontend)
    {
        var role = frontend.Role switch
        {
            SessionAttrs.Standby => "_ro",
            SessionAttrs.ReadWrite => "_rw",
            _ => "",
        };
        var other = name + (_names.Contains(name + role) ? $"_{frontend.Name}" : role);
        while (!_names.Add(other))
            other += "_";
        if (_config.Pooler.AuthType == AuthType.Hba)
            _problems.Warning(
                _config.Written.GetValueOrDefault("auth_hba_file", new Position(_config.Files[0], 0)),
                $"lines for the database {name} in auth_hba_file have to name {other} too"
            );
        return other;
    }

    /// <summary>Names the hosts that have run PgBouncer, in the form of a section that may be added.</summary>
    private void AddNodes(StringBuilder output)
    {
        var servers = _toPoolers
            .SelectMany(frontend => frontend.Entries)
            .Where(entry => entry.Name.StartsWith("server ", StringComparison.Ordinal))
            .DistinctBy(entry => entry.Name)
            .ToList();
        if (servers.Count < 2)
            return;
        output.Append(
            "\n; These hosts have run PgBouncer. Each may run dcp with this file. To make them one cluster,\n"
        );
        output.Append("; see 'dcp help high-availability', and add:\n; [cluster]\n");
        foreach (var server in servers)
        {
            var address = BindAddress.Parse(server.Value.Split(' ')[0])?.Host;
            output.Append($"; node {server.Name["server ".Length..]} = {address}\n");
        }
    }

    private bool LeadsToPoolers(ImportedFrontend frontend) =>
        frontend.Servers.All(server => server.Port == _config.Pooler.ListenPort);

    /// <summary>
    /// The entry leads to the frontend. With the port of a database in front of PgBouncers, it rather leads to the
    /// database on its own host.
    /// </summary>
    private bool LeadsTo(DatabaseConfig entry, ImportedFrontend frontend) =>
        entry.Targets.Any(target =>
            frontend.Binds.Any(bind => IsSame(bind, target, frontend))
            && !(LeadsToPoolers(frontend) && target.Port is 5432 or 26257)
        );

    private bool IsSame(BindAddress bind, Target target, ImportedFrontend frontend)
    {
        if (bind.IsUnix || target.IsUnix)
            return target.IsUnix && target.SocketPath == bind.Host;
        if (bind.Port != target.Port)
            return false;
        var isAny = bind.Host is "*" or "0.0.0.0" or "::";
        return IsLocal(target.Host)
            ? isAny || IsLocal(bind.Host)
            : bind.Host == target.Host
                || (isAny && !LeadsToPoolers(frontend) && frontend.Servers.All(server => server.Host != target.Host));
    }

    /// <summary>The database is on the host of the PgBouncer itself.</summary>
    private static bool IsOfPooler(Target target, ImportedFrontend frontend) =>
        target.IsUnix || IsLocal(target.Host) || frontend.Servers.Any(server => server.Host == target.Host);

    private static bool IsLocal(string host) =>
        host == "localhost" || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));
}
