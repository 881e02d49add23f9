using System.Globalization;
using System.Text;

namespace Dcp.Server.Config.HaproxyImport;

/// <summary>Translates a frontend with its backend, or a listen section, to a [frontend].</summary>
internal static class HaproxyFrontend
{
    /// <summary>False if the section is not for TCP, which is reported.</summary>
    internal static bool TryWrite(
        HaproxySection section,
        HaproxySections sections,
        StringBuilder output,
        ImportNotes notes
    )
    {
        var title = $"{section.Kind} {section.Name}";
        if (section.Find("mode")?[1] == "http")
        {
            var isStatsPage = section.Lines.Exists(line => line.Keyword == "stats");
            notes.ReportIgnored(
                section.LineNumber,
                title,
                isStatsPage
                    ? "use a [web] section, which also serves HAProxy's ;csv; users are not imported"
                    : "mode http is not supported; dcp forwards TCP only"
            );
            return false;
        }

        var backendName = section.Find("default_backend")?[1];
        var backend = section.Kind == "listen" ? section : sections.Find("backend", backendName);
        if (backend is null)
        {
            notes.ReportIgnored(
                section.LineNumber,
                title,
                backendName is null ? "it has no default_backend" : $"there is no backend {backendName}"
            );
            return false;
        }

        notes.HasSeveralHosts =
            backend.Lines.Count(line => line.Keyword == "server") > 1
            || backend.Lines.Exists(line => line.Keyword == "server-template")
            || section.Lines.Exists(line => line.Keyword == "use_backend");
        foreach (var line in backend == section ? section.Lines : section.Lines.Concat(backend.Lines))
            HaproxyProxy.ReportIfUntranslated(line, isInDefaults: false, notes);
        output.Append("\n[frontend ").Append(section.Name).Append("]\n");
        WriteBinds(section, output, notes);
        WriteSetting(output, "balance", TranslateBalance(backend, notes));
        WriteSetting(output, "maxconn", section.Find("maxconn")?[1]);
        WriteSetting(output, "backlog", section.Find("backlog")?[1]);
        WriteSetting(output, "retries", backend.Find("retries")?[1]);
        WriteSetting(output, "timeout_connect", TranslateTime(backend.Find("timeout", "connect")?[2]));
        WriteSetting(output, "timeout_client", TranslateTime(section.Find("timeout", "client")?[2]));
        WriteSetting(output, "timeout_server", TranslateTime(backend.Find("timeout", "server")?[2]));
        WriteSetting(output, "timeout_queue", TranslateTime(backend.Find("timeout", "queue")?[2]));
        WriteSetting(output, "timeout_tunnel", TranslateTime(HaproxyTimeouts.Find(backend, "tunnel")?[2]));
        HaproxyTimeouts.ReportDifferences(section, backend, notes);
        var keepsAlive =
            section.Find("option", "tcpka") is not null
            || section.Find("option", "clitcpka") is not null
            || backend.Find("option", "srvtcpka") is not null;
        WriteSetting(output, "tcpka", keepsAlive ? "1" : "0");
        WriteSetting(output, "allbackups", backend.Find("option", "allbackups") is null ? null : "1");
        HaproxyServers.Write(backend, sections, output, notes);
        return true;
    }

    /// <summary>Translates a time. In HAProxy a bare number is in milliseconds, and m is a minute.</summary>
    internal static string? TranslateTime(string? text)
    {
        if (string.IsNullOrEmpty(text))
            return null;
        var numberEnd = text.AsSpan().LastIndexOfAnyInRange('0', '9') + 1;
        var (number, unit) = (text[..numberEnd], text[numberEnd..]);
        return unit switch
        {
            "" => $"{number}ms",
            "m" => $"{number}min",
            "us" => long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var value)
                ? $"{Math.Max(1, value / 1000)}ms"
                : text,
            _ => text,
        };
    }

    private static void WriteSetting(StringBuilder output, string key, string? value)
    {
        if (!string.IsNullOrEmpty(value))
            output.Append(key).Append(" = ").Append(value).Append('\n');
    }

    private static void WriteBinds(HaproxySection section, StringBuilder output, ImportNotes notes)
    {
        foreach (var line in section.Lines.Where(line => line.Keyword == "bind"))
        {
            foreach (var address in line[1].Split(',', StringSplitOptions.RemoveEmptyEntries))
            {
                if (
                    HaproxyAddress.FindUnsupportedFamily(address) is null
                    && BindAddress.Parse(HaproxyAddress.StripPrefix(address)) is { } bind
                )
                    WriteSetting(output, "bind", bind.ToString());
                else
                    notes.ReportIgnored(line.Number, $"bind {address}", $"dcp listens on {BindAddress.AllowedForms}");
            }

            for (var i = 2; i < line.Words.Count; i++)
            {
                var option = line[i];
                var subject = HaproxyKeywords.BindOptionHasValue(option)
                    ? $"{option} {line[++i]} of bind"
                    : $"{option} of bind";
                if (option == "accept-proxy")
                    WriteSetting(output, "accept_proxy", "1");
                else if (option is "name" or "v4v6" or "tfo" or "process" or "thread" or "shards")
                    notes.ReportUnneeded(
                        line.Number,
                        subject,
                        option == "v4v6" ? "* listens on IPv4 and IPv6" : "it does not affect clients"
                    );
                else
                    notes.ReportIgnored(
                        line.Number,
                        subject,
                        option == "ssl" ? "TLS is passed through" : "dcp has no equivalent"
                    );
            }
        }
    }

    private static string? TranslateBalance(HaproxySection backend, ImportNotes notes)
    {
        if (backend.Find("balance") is not { } line)
            return null;
        var algorithm = line[1];
        if (algorithm == "static-rr")
            return "roundrobin";
        if (
            algorithm is "roundrobin" or "leastconn" or "first" or "source"
            || algorithm.StartsWith("random", StringComparison.Ordinal)
        )
            return algorithm;
        notes.ReportIgnored(line, "dcp supports roundrobin, leastconn, first, source and random; using roundrobin");
        return null;
    }
}
