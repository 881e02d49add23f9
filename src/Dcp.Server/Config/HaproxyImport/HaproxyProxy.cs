namespace Dcp.Server.Config.HaproxyImport;

/// <summary>Reports the lines of defaults, frontend and backend sections that are not translated.</summary>
internal static class HaproxyProxy
{
    private const string NoRoutingRules = "dcp has no routing rules; all clients of a frontend use the same servers";

    private static readonly string[] s_translatedTimeouts = ["connect", "client", "server", "queue", "tunnel", "check"];

    /// <summary>Reports a line as ignored or unnecessary, unless it is translated elsewhere.</summary>
    /// <param name="isInDefaults">The line is in defaults, where it may only be meant for HTTP.</param>
    internal static void ReportIfUntranslated(HaproxyLine line, bool isInDefaults, ImportNotes notes)
    {
        if (IsTranslated(line))
            return;
        if (
            line.Keyword == "log"
            || line.StartsWith("option", "tcplog")
            || line.StartsWith("option", "log-health-checks")
        )
            notes.ReportUnneeded(
                line,
                "dcp logs each connection in tcplog format, and every health check state change"
            );
        else if (line.StartsWith("option", "redispatch"))
            notes.ReportUnneeded(line, "dcp always tries the next server when one is unreachable");
        else if (line.StartsWith("option", "dontlognull"))
            notes.ReportIgnored(line, "dcp also logs connections that transfer no data");
        else if (line.StartsWith("mode", "tcp"))
            return;
        else if (line.Keyword.StartsWith('.'))
            ReportCondition(line, notes);
        else if (line.Keyword == "hash-type")
            notes.ReportUnneeded(line, "balance source always uses consistent hashing");
        else if (
            line.StartsWith("option", "splice-auto")
            || line.StartsWith("option", "tcp-smart-accept")
            || line.StartsWith("option", "tcp-smart-connect")
        )
            notes.ReportUnneeded(line, "it tunes HAProxy internals");
        else if (line.Keyword == "http-check")
            HaproxyHttpCheck.ReportUntranslated(line, notes);
        else if (line.StartsWith("option", "external-check") || line.Keyword == "external-check")
            notes.ReportRouting(line, HaproxyCheck.NoExternalChecks);
        else if (line.Keyword == "option" && line[1].EndsWith("-check", StringComparison.Ordinal))
            notes.ReportIgnored(line, "only PostgreSQL and HTTP checks are supported, so check only connects");
        else if (
            line.StartsWith("mode", "http")
            || line.Keyword.StartsWith("http", StringComparison.Ordinal)
            || line.StartsWith("option", "httplog")
            || line.Keyword == "errorfile"
        )
            notes.ReportIgnored(
                line,
                isInDefaults ? "dcp forwards TCP only" : "dcp forwards TCP and does not inspect HTTP"
            );
        else if (line.Keyword == "stats")
            notes.ReportIgnored(line, "use SHOW FRONTENDS and SHOW TARGETS in the admin console");
        else if (line.Keyword == "tcp-request" && line.Words.Contains("reject"))
            notes.ReportIgnored(
                line,
                "dcp has no access rules and forwards every client; bind to a private address or use a firewall"
            );
        // Sticking to a client's address only chooses among the hosts that are up. Other keys prevent a failback.
        else if (line is { Keyword: "stick", Words: [.., "src"] })
            notes.ReportIgnored(line, NoRoutingRules);
        else if (line.Keyword is "use_backend" or "stick" or "use-server")
            notes.ReportRouting(line, NoRoutingRules);
        else if (line.Keyword is "acl" or "tcp-request" or "tcp-response" or "stick-table")
            notes.ReportIgnored(line, NoRoutingRules);
        else
            notes.ReportIgnored(line, "dcp has no equivalent");
    }

    /// <summary><see cref="UnevaluatedSyntax"/> warns of all conditions. Among servers, they are worse.</summary>
    private static void ReportCondition(HaproxyLine line, ImportNotes notes)
    {
        if (line.Keyword == ".if" && notes.HasSeveralHosts)
            notes.ReportRouting(line, "conditions are not evaluated");
    }

    private static bool IsTranslated(HaproxyLine line) =>
        line.Keyword switch
        {
            "bind"
            or "default_backend"
            or "server"
            or "server-template"
            or "default-server"
            or "balance"
            or "retries"
            or "maxconn"
            or "backlog"
            or "tcp-check" => true,
            "timeout" => s_translatedTimeouts.Contains(line[1]),
            "option" => line[1]
                is "tcpka"
                    or "clitcpka"
                    or "srvtcpka"
                    or "tcp-check"
                    or "pgsql-check"
                    or "httpchk"
                    or "allbackups",
            "http-check" => HaproxyHttpCheck.IsTranslated(line),
            "no" => true,
            _ => false,
        };
}
