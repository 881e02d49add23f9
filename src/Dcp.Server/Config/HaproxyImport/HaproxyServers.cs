using System.Text;
using Dcp.Server.Config.Ini;

namespace Dcp.Server.Config.HaproxyImport;

/// <summary>Translates the servers of a backend, with their checks.</summary>
internal static class HaproxyServers
{
    /// <summary>Options without a value that have the same name in dcp.</summary>
    private static readonly string[] s_flagOptions =
    [
        "check",
        "backup",
        "disabled",
        "send-proxy",
        "send-proxy-v2",
        "check-send-proxy",
    ];

    /// <summary>Options with a value that have the same name in dcp.</summary>
    private static readonly string[] s_valueOptions = ["weight", "maxconn", "rise", "fall"];

    private static readonly string[] s_timeOptions = ["inter", "fastinter", "downinter", "slowstart", "agent-inter"];

    internal static void Write(
        HaproxySection backend,
        HaproxySections sections,
        StringBuilder output,
        ImportNotes notes
    )
    {
        var defaultCheck = HaproxyCheck.From(backend, notes);
        var timeoutOption = HaproxyFrontend.TranslateTime(backend.Find("timeout", "check")?[2]) is { } time
            ? $" check_timeout={time}"
            : "";
        List<HaproxyLine> defaultServerLines =
        [
            .. (backend.Defaults?.Lines ?? []).Concat(backend.Lines).Where(line => line.Keyword == "default-server"),
        ];
        HaproxyServerOptions defaultOptions = new();
        foreach (var line in defaultServerLines)
            TranslateOptions(line, 1, defaultOptions, notes);
        // A server with its own check must not inherit the backend's check options.
        var allUseBackendCheck =
            defaultOptions.HealthcheckName is null && !backend.Lines.Exists(line => line.Words.Contains("healthcheck"));
        defaultOptions.Text.Append(allUseBackendCheck ? defaultCheck.Options : "").Append(timeoutOption);
        if (defaultOptions.Text.ToString().Trim() is { Length: > 0 } defaultText)
            output.Append("default_server = ").Append(defaultText).Append('\n');
        foreach (var line in backend.Lines.Where(line => line.Keyword is "server" or "server-template"))
        {
            var addressIndex = line.Keyword == "server-template" ? 3 : 2;
            if (line.Keyword == "server-template")
                notes.ReportUnneeded(line.Number, $"{line[2]} of server-template", "each resolved address is a server");

            HaproxyServerOptions serverOptions = new()
            {
                HasCheck = defaultOptions.HasCheck,
                CheckUsesTls = defaultOptions.CheckUsesTls,
                CheckPort = defaultOptions.CheckPort,
                HealthcheckName = defaultOptions.HealthcheckName,
            };
            TranslateOptions(line, addressIndex + 1, serverOptions, notes);
            ReportUndoneDefaults(line, defaultServerLines, notes);
            if (GetRejectionReason(line[addressIndex]) is { } reason)
            {
                notes.ReportRouting(line.Number, $"{line.Keyword} {line[1]} {line[addressIndex]}", reason);
                continue;
            }

            var serverCheck = serverOptions.HealthcheckName is { } name
                ? HaproxyCheck.FromHealthcheck(name, line.Number, sections, notes)
                : defaultCheck;
            if (
                serverOptions.HasCheck
                && (serverOptions.CheckUsesTls ?? serverCheck.IsTls)
                && serverCheck.Method is "tcp" or "pgsql"
            )
                notes.ReportIgnored(
                    line.Number,
                    $"check-ssl of {line[1]}",
                    $"check={serverCheck.Method} does not use TLS; https:// and query checks do"
                );
            var checkText = serverOptions.HasCheck
                ? $" check={QuotedText.FormatValue(serverCheck.Format(serverOptions))}{(allUseBackendCheck ? "" : serverCheck.Options)}"
                : "";
            var address = HaproxyAddress.StripPrefix(line[addressIndex]);
            output.Append($"server {line[1]} = {address}{checkText}{serverOptions.Text}\n");
        }
    }

    /// <summary>
    /// The reason why an address cannot be translated. HAProxy uses the client's port for a server without one, and
    /// adds to it for a port with a sign.
    /// </summary>
    private static string? GetRejectionReason(string address)
    {
        var stripped = HaproxyAddress.StripPrefix(address);
        if (stripped.Contains('$'))
            return "variables are not expanded; use a literal value";
        if (HaproxyAddress.FindUnsupportedFamily(address) is { } family)
            return $"dcp does not support {family} addresses";
        if (stripped.StartsWith('/') || stripped.StartsWith('@'))
            return null;
        var port = stripped[(stripped.LastIndexOf(':') + 1)..];
        return port.Length > 0 && port.Length < stripped.Length && port.All(char.IsAsciiDigit)
            ? null
            : "a server address must be host:port or a path";
    }

    /// <summary>In dcp, a server cannot turn off a flag of default_server.</summary>
    private static void ReportUndoneDefaults(HaproxyLine line, List<HaproxyLine> defaultServerLines, ImportNotes notes)
    {
        foreach (var word in line.Words.Where(word => word is "no-backup" or "enabled" or "no-disabled"))
        {
            var flag = word == "no-backup" ? "backup" : "disabled";
            if (defaultServerLines.Exists(defaults => defaults.Words.Contains(flag)))
                notes.ReportRouting(
                    line.Number,
                    $"{word} of {line[1]}",
                    $"move {flag} from default-server to its servers"
                );
        }
    }

    private static void TranslateOptions(HaproxyLine line, int start, HaproxyServerOptions options, ImportNotes notes)
    {
        for (var i = start; i < line.Words.Count; i++)
        {
            var word = line[i];
            if (word == "check")
                options.HasCheck = true;
            else if (word == "no-check")
                options.HasCheck = false;
            else if (s_flagOptions.Contains(word))
                options.Text.Append(' ').Append(word);
            else if (word is "check-ssl" or "no-check-ssl")
                options.CheckUsesTls = word == "check-ssl";
            else if (word is "verify" or "ca-file" or "verifyhost" && !line.Words.Contains("ssl"))
                ReportNoVerification(line.Number, $"{word} {line[++i]}", notes);
            else if (word is "no-backup" or "enabled" or "no-disabled" or "agent-check")
                continue;
            else if (s_valueOptions.Contains(word))
                options.Text.Append(' ').Append(word).Append('=').Append(QuotedText.FormatValue(line[++i]));
            else if (s_timeOptions.Contains(word))
                options.Text.Append(' ').Append(word).Append('=').Append(HaproxyFrontend.TranslateTime(line[++i]));
            else if (word == "port")
                options.CheckPort = line[++i];
            else if (word == "healthcheck")
                options.HealthcheckName = line[++i];
            else if (word is "send-proxy-v2-ssl" or "send-proxy-v2-ssl-cn")
            {
                options.Text.Append(" send-proxy-v2");
                notes.ReportIgnored(
                    line.Number,
                    $"{word[14..]} of {word}",
                    "TLS is passed through, so send-proxy-v2 carries no TLS details"
                );
            }
            else if (word == "agent-port")
                options.Text.Append(" agent_port=").Append(QuotedText.FormatValue(line[++i]));
            else if (word == "on-marked-down" && line[i + 1] == "shutdown-sessions")
                options.Text.Append(" on-marked-down=").Append(QuotedText.FormatValue(line[++i]));
            else if (word is "init-addr" or "resolvers" or "resolve-prefer")
                notes.ReportUnneeded(
                    line.Number,
                    $"{word} {line[++i]}",
                    "dcp uses the system resolver, refreshes after dns_max_ttl and starts even if a lookup fails"
                );
            else if (word == "ssl")
                notes.ReportIgnored(line.Number, word, "TLS is passed through; clients negotiate it with the server");
            else if (word is "addr" or "agent-addr" or "agent-send")
                notes.ReportRouting(line.Number, $"{word} {line[++i]}", "dcp has no equivalent server option");
            else if (word == "track")
                notes.ReportRouting(
                    line.Number,
                    $"{word} {line[++i]}",
                    "dcp cannot track another server; a server without check counts as up"
                );
            else if (word == "maxqueue")
                notes.ReportIgnored(
                    line.Number,
                    $"{word} {line[++i]}",
                    "a frontend has one queue for all its servers, limited by backlog"
                );
            else
                notes.ReportIgnored(
                    line.Number,
                    HaproxyKeywords.ServerOptionHasValue(word) ? $"{word} {line[++i]}" : word,
                    "dcp has no equivalent server option"
                );
        }
    }

    private static void ReportNoVerification(int lineNumber, string subject, ImportNotes notes)
    {
        const string reason = "https:// checks do not verify certificates";
        if (subject == "verify none")
            notes.ReportUnneeded(lineNumber, subject, reason);
        else
            notes.ReportIgnored(lineNumber, subject, reason);
    }
}
