using System.Globalization;
using System.Text;

namespace Dcp.Server.Config.Haproxy;

/// <summary>Translates a frontend with its backend, or a listen section, to a [frontend].</summary>
internal static class HaproxyFrontend
{
    /// <summary>False if the section is not for TCP, which is reported.</summary>
    internal static bool Write(
        HaproxySection section,
        HaproxySections all,
        StringBuilder output,
        HaproxyRemarks remarks
    )
    {
        var what = $"{section.Kind} {section.Name}";
        if (section.Find("mode")?[1] == "http")
        {
            var isPage = section.Lines.Exists(line => line.Keyword == "stats");
            remarks.LeftOut(
                section.Number,
                what,
                isPage
                    ? "use a [web] section, which also serves HAProxy's ;csv; users are not imported"
                    : "mode http is not supported; dcp forwards TCP only"
            );
            return false;
        }

        var name = section.Find("default_backend")?[1];
        var backend = section.Kind == "listen" ? section : all.First("backend", name);
        if (backend is null)
        {
            remarks.LeftOut(
                section.Number,
                what,
                name is null ? "it has no default_backend" : $"there is no backend {name}"
            );
            return false;
        }

        foreach (var line in backend == section ? section.Lines : section.Lines.Concat(backend.Lines))
            HaproxyProxy.Remark(line, isDefault: false, remarks);
        output.Append("\n[frontend ").Append(section.Name).Append("]\n");
        WriteBinds(section, output, remarks);
        Put(output, "balance", Balance(backend, remarks));
        Put(output, "maxconn", section.Find("maxconn")?[1]);
        Put(output, "backlog", section.Find("backlog")?[1]);
        Put(output, "retries", backend.Find("retries")?[1]);
        Put(output, "timeout_connect", Time(backend.Find("timeout", "connect")?[2]));
        Put(output, "timeout_client", Time(section.Find("timeout", "client")?[2]));
        Put(output, "timeout_server", Time(backend.Find("timeout", "server")?[2]));
        Put(output, "timeout_queue", Time(backend.Find("timeout", "queue")?[2]));
        Put(output, "timeout_tunnel", Time(backend.Find("timeout", "tunnel")?[2]));
        var keepsAlive =
            section.Find("option", "tcpka") is not null
            || section.Find("option", "clitcpka") is not null
            || backend.Find("option", "srvtcpka") is not null;
        Put(output, "tcpka", keepsAlive ? "1" : "0");
        Put(output, "allbackups", backend.Find("option", "allbackups") is null ? null : "1");
        HaproxyServers.Write(backend, all, output, remarks);
        return true;
    }

    /// <summary>Translates a time. In HAProxy a bare number is in milliseconds, and m is a minute.</summary>
    internal static string? Time(string? text)
    {
        if (string.IsNullOrEmpty(text))
            return null;
        var end = text.AsSpan().LastIndexOfAnyInRange('0', '9') + 1;
        var (number, unit) = (text[..end], text[end..]);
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

    private static void Put(StringBuilder output, string key, string? value)
    {
        if (!string.IsNullOrEmpty(value))
            output.Append(key).Append(" = ").Append(value).Append('\n');
    }

    private static void WriteBinds(HaproxySection section, StringBuilder output, HaproxyRemarks remarks)
    {
        foreach (var line in section.Lines.Where(line => line.Keyword == "bind"))
        {
            foreach (var address in line[1].Split(',', StringSplitOptions.RemoveEmptyEntries))
            {
                if (
                    HaproxyAddress.OtherFamily(address) is null
                    && BindAddress.Parse(HaproxyAddress.Plain(address)) is { } bind
                )
                    Put(output, "bind", bind.ToString());
                else
                    remarks.LeftOut(line.Number, $"bind {address}", $"dcp listens on {BindAddress.Allowed}");
            }

            for (var i = 2; i < line.Words.Count; i++)
            {
                var word = line[i];
                var shown = HaproxyWords.HasValueBehindBind(word) ? $"{word} {line[++i]} of bind" : $"{word} of bind";
                if (word == "accept-proxy")
                    Put(output, "accept_proxy", "1");
                else if (word is "name" or "v4v6" or "tfo" or "process" or "thread" or "shards")
                    remarks.NotNeeded(
                        line.Number,
                        shown,
                        word == "v4v6" ? "* listens on IPv4 and IPv6" : "it does not affect clients"
                    );
                else
                    remarks.LeftOut(
                        line.Number,
                        shown,
                        word == "ssl" ? "TLS is passed through" : "dcp has no equivalent"
                    );
            }
        }
    }

    private static string? Balance(HaproxySection backend, HaproxyRemarks remarks)
    {
        if (backend.Find("balance") is not { } line)
            return null;
        var word = line[1];
        if (word == "static-rr")
            return "roundrobin";
        if (
            word is "roundrobin" or "leastconn" or "first" or "source"
            || word.StartsWith("random", StringComparison.Ordinal)
        )
            return word;
        remarks.LeftOut(line, "dcp supports roundrobin, leastconn, first, source and random; using roundrobin");
        return null;
    }
}
