using System.Text;

namespace Dcp.Server.Config.Haproxy;

/// <summary>Translates the servers of a backend, with their checks.</summary>
internal static class HaproxyServers
{
    /// <summary>Words without a value that dcp has under the same name.</summary>
    private static readonly string[] s_flags =
    [
        "check",
        "backup",
        "disabled",
        "send-proxy",
        "send-proxy-v2",
        "check-send-proxy",
    ];

    /// <summary>Words with a value that dcp has under the same name.</summary>
    private static readonly string[] s_values = ["weight", "maxconn", "rise", "fall"];

    private static readonly string[] s_times = ["inter", "fastinter", "downinter", "slowstart", "agent-inter"];

    internal static void Write(
        HaproxySection backend,
        HaproxySections all,
        StringBuilder output,
        HaproxyRemarks remarks
    )
    {
        var usualCheck = HaproxyCheck.Of(backend, remarks);
        var limit = HaproxyFrontend.Time(backend.Find("timeout", "check")?[2]) is { } time
            ? $" check_timeout={time}"
            : "";
        List<HaproxyLine> defaults =
        [
            .. (backend.Defaults?.Lines ?? []).Concat(backend.Lines).Where(line => line.Keyword == "default-server"),
        ];
        HaproxyServerWords usual = new();
        foreach (var line in defaults)
            Translate(line, 1, usual, remarks);
        // A server with its own check must not get the words of the backend's.
        var areAllAlike =
            usual.Healthcheck is null && !backend.Lines.Exists(line => line.Words.Contains("healthcheck"));
        usual.Words.Append(areAllAlike ? usualCheck.More : "").Append(limit);
        if (usual.Words.ToString().Trim() is { Length: > 0 } words)
            output.Append("default_server = ").Append(words).Append('\n');
        foreach (var line in backend.Lines.Where(line => line.Keyword is "server" or "server-template"))
        {
            var address = 2;
            if (line.Keyword == "server-template")
            {
                address = 3;
                remarks.NotNeeded(line.Number, $"{line[2]} of server-template", "each resolved address is a server");
            }

            HaproxyServerWords own = new()
            {
                IsChecked = usual.IsChecked,
                IsCheckedByTls = usual.IsCheckedByTls,
                Port = usual.Port,
                Healthcheck = usual.Healthcheck,
            };
            Translate(line, address + 1, own, remarks);
            if (WhyNot(line[address]) is { } why)
            {
                remarks.LeftOut(line.Number, $"{line.Keyword} {line[1]} {line[address]}", why);
                continue;
            }

            var asked = own.Healthcheck is { } name ? HaproxyCheck.Named(name, line.Number, all, remarks) : usualCheck;
            if (own.IsChecked && (own.IsCheckedByTls ?? asked.IsTls) && asked.Method is "tcp" or "pgsql")
                remarks.LeftOut(
                    line.Number,
                    $"check-ssl of {line[1]}",
                    $"check={asked.Method} does not use TLS; https:// and query checks do"
                );
            var check = own.IsChecked ? $" check={asked.Text(own)}{(areAllAlike ? "" : asked.More)}" : "";
            output
                .Append("server ")
                .Append(line[1])
                .Append(" = ")
                .Append(HaproxyAddress.Plain(line[address]))
                .Append(check)
                .Append(own.Words)
                .Append('\n');
        }
    }

    /// <summary>
    /// The reason why an address cannot be translated. HAProxy uses the client's port for a server without one, and
    /// adds to it for a port with a sign.
    /// </summary>
    private static string? WhyNot(string address)
    {
        var plain = HaproxyAddress.Plain(address);
        if (plain.Contains('$'))
            return "variables are not expanded; use a literal value";
        if (HaproxyAddress.OtherFamily(address) is { } family)
            return $"dcp does not support {family} addresses";
        if (plain.StartsWith('/') || plain.StartsWith('@'))
            return null;
        var port = plain[(plain.LastIndexOf(':') + 1)..];
        return port.Length > 0 && port.Length < plain.Length && port.All(char.IsAsciiDigit)
            ? null
            : "a server address must be host:port or a path";
    }

    private static void Translate(HaproxyLine line, int from, HaproxyServerWords into, HaproxyRemarks remarks)
    {
        for (var i = from; i < line.Words.Count; i++)
        {
            var word = line[i];
            if (word == "check")
                into.IsChecked = true;
            else if (word == "no-check")
                into.IsChecked = false;
            else if (s_flags.Contains(word))
                into.Words.Append(' ').Append(word);
            else if (word is "check-ssl" or "no-check-ssl")
                into.IsCheckedByTls = word == "check-ssl";
            else if (word is "verify" or "ca-file" or "verifyhost" && !line.Words.Contains("ssl"))
                Verify(line.Number, $"{word} {line[++i]}", remarks);
            else if (word is "no-backup" or "enabled" or "no-disabled" or "agent-check")
                continue;
            else if (s_values.Contains(word))
                into.Words.Append(' ').Append(word).Append('=').Append(line[++i]);
            else if (s_times.Contains(word))
                into.Words.Append(' ').Append(word).Append('=').Append(HaproxyFrontend.Time(line[++i]));
            else if (word == "port")
                into.Port = line[++i];
            else if (word == "healthcheck")
                into.Healthcheck = line[++i];
            else if (word is "send-proxy-v2-ssl" or "send-proxy-v2-ssl-cn")
            {
                into.Words.Append(" send-proxy-v2");
                remarks.LeftOut(
                    line.Number,
                    $"{word[14..]} of {word}",
                    "TLS is passed through, so send-proxy-v2 carries no TLS details"
                );
            }
            else if (word == "agent-port")
                into.Words.Append(" agent_port=").Append(line[++i]);
            else if (word == "on-marked-down" && line[i + 1] == "shutdown-sessions")
                into.Words.Append(" on-marked-down=").Append(line[++i]);
            else if (word is "init-addr" or "resolvers" or "resolve-prefer")
                remarks.NotNeeded(
                    line.Number,
                    $"{word} {line[++i]}",
                    "dcp uses the system resolver, refreshes after dns_max_ttl and starts even if a lookup fails"
                );
            else if (word == "ssl")
                remarks.LeftOut(line.Number, word, "TLS is passed through; clients negotiate it with the server");
            else if (word == "track")
                remarks.LeftOut(
                    line.Number,
                    $"{word} {line[++i]}",
                    "dcp cannot track another server; a server without check counts as up"
                );
            else if (word == "maxqueue")
                remarks.LeftOut(
                    line.Number,
                    $"{word} {line[++i]}",
                    "a frontend has one queue for all its servers, limited by backlog"
                );
            else
                remarks.LeftOut(
                    line.Number,
                    HaproxyWords.HasValueBehindServer(word) ? $"{word} {line[++i]}" : word,
                    "dcp has no equivalent server option"
                );
        }
    }

    private static void Verify(int line, string what, HaproxyRemarks remarks)
    {
        const string why = "https:// checks do not verify certificates";
        if (what == "verify none")
            remarks.NotNeeded(line, what, why);
        else
            remarks.LeftOut(line, what, why);
    }
}
