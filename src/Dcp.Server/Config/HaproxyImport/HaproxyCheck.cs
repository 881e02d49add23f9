using System.Text;
using Dcp.Server.Config.Ini;

namespace Dcp.Server.Config.HaproxyImport;

/// <summary>The check of a backend's servers, from the backend itself or from a section of its own.</summary>
/// <param name="Options">The other check options in dcp's syntax, each with a space before it.</param>
/// <param name="Port">The port specified in the check; null if none.</param>
internal sealed record HaproxyCheck(string Method, string Options, string? Port, bool IsTls)
{
    internal const string NoExternalChecks =
        "dcp does not run external checks, so check only connects; use check=query or agent_port";

    private static readonly HaproxyCheck s_tcpCheck = new("tcp", "", null, false);

    internal static HaproxyCheck From(HaproxySection section, ImportNotes notes)
    {
        StringBuilder checkOptions = new();
        var option = section.FindLast(line =>
            line.Keyword == "option"
            && (line[1].EndsWith("-check", StringComparison.Ordinal) || line[1] is "httpchk" or "smtpchk")
        );
        switch (option?[1])
        {
            case "pgsql-check":
                return new(
                    "pgsql",
                    option[2] == "user" ? $" check_user={QuotedText.FormatValue(option[3])}" : "",
                    null,
                    false
                );
            case "httpchk":
                var (path, httpPort, isTls) = HaproxyHttpCheck.Read(section, option, checkOptions, notes);
                return new($"http://{path}", checkOptions.ToString(), httpPort, isTls);
            case "tcp-check":
                var (method, port) = HaproxyTcpCheck.Read(section, checkOptions, notes);
                return new(method, checkOptions.ToString(), port, false);
            case "external-check":
                notes.ReportRouting(option, NoExternalChecks);
                return s_tcpCheck;
            default:
                return s_tcpCheck;
        }
    }

    /// <summary>
    /// The check of a <c>healthcheck</c> section, whose <c>type</c> uses the same words as a backend's <c>option</c>.
    /// </summary>
    internal static HaproxyCheck FromHealthcheck(
        string name,
        int referenceLine,
        HaproxySections sections,
        ImportNotes notes
    )
    {
        if (sections.Find("healthcheck", name) is not { } healthcheck)
        {
            notes.ReportRouting(
                referenceLine,
                $"healthcheck {name}",
                "no such section; the check only connects, so it cannot tell a standby from a primary"
            );
            return s_tcpCheck;
        }

        HaproxySection asBackend = new(healthcheck.Kind, healthcheck.Name, healthcheck.LineNumber, Defaults: null);
        foreach (var line in healthcheck.Lines)
        {
            var translated =
                line.Keyword == "type" ? new HaproxyLine(line.Number, ["option", .. line.Words.Skip(1)]) : line;
            asBackend.Lines.Add(translated);
            if (translated != line && translated[1] is not ("httpchk" or "tcp-check" or "pgsql-check"))
                notes.ReportIgnored(line, "only PostgreSQL and HTTP checks are supported; this check only connects");
            else if (translated.Keyword != "option")
                HaproxyProxy.ReportIfUntranslated(translated, isInDefaults: false, notes);
        }
        return From(asBackend, notes);
    }

    /// <summary>Formats the value of <c>check</c> for a server with these options.</summary>
    internal string Format(HaproxyServerOptions server)
    {
        var port = (server.CheckPort ?? Port) is { } number ? $":{number}" : "";
        if (Method.StartsWith("http://", StringComparison.Ordinal))
            return $"{(server.CheckUsesTls ?? IsTls ? "https" : "http")}://{port}{Method[7..]}";
        return port.Length == 0 ? Method : $"{Method}://{port}";
    }
}
