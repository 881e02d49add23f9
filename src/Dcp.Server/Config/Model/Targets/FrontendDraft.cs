using Dcp.Server.Config.Ini;
using Dcp.Server.Config.Table;

namespace Dcp.Server.Config;

/// <summary>
/// A frontend while it is read. <c>default_server</c> applies to all its servers, whatever its position.
/// </summary>
internal sealed class FrontendDraft(string name, Position at, ProblemList problems)
{
    private const string Server = "server";
    private const string DefaultServer = "default_server";

    private readonly List<IniEntry> _defaults = [];
    private readonly List<IniEntry> _servers = [];
    private readonly SectionDraft<FrontendConfig> _settings = new(
        $"frontend \"{name}\"",
        new FrontendConfig { Name = name, At = at },
        FrontendKeys.All,
        ["server NAME", .. FrontendKeys.All.Select(known => known.Name), DefaultServer],
        problems,
        repeated: FrontendKeys.Bind
    );

    private string What => $"frontend \"{name}\"";

    public void Add(IniEntry entry)
    {
        var words = entry.Name.Split(' ');
        if (words[0] == Server)
        {
            if (words.Length == 2)
                _servers.Add(entry);
            else
                problems.Error(entry.At, "a server needs a name: server NAME = host:port ...");
            return;
        }

        var key = Plain(entry.Name);
        if (key == DefaultServer)
            _defaults.Add(entry);
        else
            _settings.Apply(key, entry);
    }

    /// <summary>The frontend with its servers. Mistakes are reported as problems.</summary>
    public FrontendConfig Build()
    {
        TargetEntry usual = new() { Name = "", Target = new Target("", 0) };
        foreach (var entry in _defaults)
            usual = Apply(usual, entry, WordReader.Read(entry.Value, out var wrong), wrong) ?? usual;
        OrderedDictionary<string, TargetEntry> servers = new(StringComparer.Ordinal);
        foreach (var entry in _servers)
        {
            if (BuildServer(entry, usual) is not { } server)
                continue;
            if (!servers.TryAdd(server.Name, server))
                problems.Error(
                    entry.At,
                    $"{What}: server \"{server.Name}\" is already defined at {servers[server.Name].At}"
                );
        }

        // An invalid one has already been reported.
        if (!_settings.Has(FrontendKeys.Bind))
            problems.Error(at, $"{What} has no bind address; add one, such as bind = *:5433");
        if (_servers.Count == 0)
            problems.Error(at, $"{What} has no server; add one with server NAME = host:port");
        return _settings.Model with { Servers = [.. servers.Values] };
    }

    private TargetEntry? BuildServer(IniEntry entry, TargetEntry usual)
    {
        var words = entry.Value.Split((char[]?)[' ', '\t'], 2, StringSplitOptions.RemoveEmptyEntries);
        var name = entry.Name[(Server.Length + 1)..];
        if (words.Length == 0 || BindAddress.Parse(words[0]) is not { } address || address.Host == "*")
        {
            problems.Error(
                entry.At,
                $"{What}: server \"{name}\" must start with an address: host:port, [IPv6]:port or a Unix socket path"
            );
            return null;
        }

        var server = usual with { Name = name, At = entry.At, Target = address.Target };
        return words.Length < 2 ? server : Apply(server, entry, WordReader.Read(words[1], out var wrong), wrong);
    }

    private TargetEntry? Apply(
        TargetEntry server,
        IniEntry entry,
        List<KeyValuePair<string, string>>? pairs,
        string wrong
    )
    {
        var failed = pairs is null;
        if (pairs is null)
            problems.Error(entry.At, $"{What}: {wrong}");
        foreach (var (written, value) in pairs ?? [])
        {
            var key = TargetKeys.All.FirstOrDefault(known => known.Name == Plain(written));

            // 'check' alone uses the check of default_server, if there is one.
            if (key?.Name == "check" && value.Length == 0 && server.Check.IsOn)
                continue;
            if (key?.Apply(server, value) is { } changed)
            {
                server = changed;
                continue;
            }

            failed = true;
            var names = TargetKeys.All.Select(known => known.Name);
            var hasSecret = pairs!.Exists(pair => Closest.IsOfSecret(pair.Key));
            problems.Error(
                entry.At,
                $"{What}: "
                    + (key?.BadValueText(value) ?? Closest.UnknownWithList("key", Plain(written), names, hasSecret))
            );
        }

        return failed ? null : server;
    }

    /// <summary>Also accepts HAProxy's spelling: <c>timeout connect</c>, <c>on-marked-down</c>.</summary>
    private static string Plain(string name) => name.Replace(' ', '_').Replace('-', '_');
}
