using System.Globalization;
using System.Text;

namespace Dcp.Server.Config.HaproxyImport;

/// <summary>Translates <c>option httpchk</c> and its <c>http-check</c> lines.</summary>
internal static class HaproxyHttpCheck
{
    /// <summary>
    /// The line is translated in full, or the untranslated part is reported when the check is written.
    /// </summary>
    internal static bool IsTranslated(HaproxyLine line) =>
        line[1] is "send" or "connect" || GetExpectedStatus(line) is not null;

    /// <summary>Reports a line that is not <see cref="IsTranslated"/>.</summary>
    internal static void ReportUntranslated(HaproxyLine line, ImportNotes notes)
    {
        const string Reason = "checks send a GET and test only the status: check_status, or 200 to 399 by default";
        if (line[1] == "expect")
            notes.ReportRouting(line, Reason);
        else
            notes.ReportIgnored(line, Reason);
    }

    /// <summary>The path of the request, the port if it is named here, and whether the request uses TLS.</summary>
    /// <param name="checkOptions">Receives check options in dcp's syntax, each with a space before it.</param>
    internal static (string Path, string? Port, bool IsTls) Read(
        HaproxySection backend,
        HaproxyLine httpchkLine,
        StringBuilder checkOptions,
        ImportNotes notes
    )
    {
        var hasMethod = httpchkLine.Words.Count > 3 || httpchkLine[2] is "GET" or "HEAD" or "OPTIONS" or "POST";
        var (method, path) = hasMethod ? (httpchkLine[2], httpchkLine[3]) : ("OPTIONS", httpchkLine[2]);
        var methodLineNumber = httpchkLine.Number;
        string? port = null;
        var isTls = false;
        if (httpchkLine.Words.Count > 4)
            notes.ReportIgnored(
                httpchkLine.Number,
                string.Join(' ', httpchkLine.Words.Skip(4)),
                "checks use HTTP/1.0 with the server's host name in the Host header"
            );
        foreach (var line in backend.FindAll("http-check"))
        {
            if (!IsTranslated(line))
                ReportUntranslated(line, notes);
            if (GetExpectedStatus(line) is { } status)
                checkOptions.Append(CultureInfo.InvariantCulture, $" check_status={status}");
            for (var i = 2; line[1] == "connect" && i < line.Words.Count; i++)
            {
                if (line[i] == "port")
                    port = line[++i];
                else if (line[i] == "ssl")
                    isTls = true;
                else if (line[i] == "send-proxy")
                    checkOptions.Append(" check-send-proxy");
                else if (line[i] == "addr")
                    notes.ReportRouting(
                        line.Number,
                        $"addr {line[++i]} of http-check connect",
                        "checks connect to the server's address"
                    );
                else if (line[i] is not ("default" or "linger"))
                    notes.ReportIgnored(
                        line.Number,
                        $"{line[i]} of http-check connect",
                        "checks connect to the server's address, with or without TLS"
                    );
            }
            for (var i = 2; line[1] == "send" && i < line.Words.Count; i += line[i] == "hdr" ? 3 : 2)
            {
                if (line[i] == "uri")
                    path = line[i + 1];
                else if (line[i] == "meth")
                    (method, methodLineNumber) = (line[i + 1], line.Number);
                else
                    notes.ReportIgnored(
                        line.Number,
                        string.Join(' ', line.Words.Skip(i).Take(line[i] == "hdr" ? 3 : 2)),
                        "checks use HTTP/1.0 with the server's host name in the Host header"
                    );
            }
        }
        if (method != "GET")
            notes.ReportIgnored(methodLineNumber, $"method {method}", "checks always use GET");
        return (GetPath(path), port, isTls);
    }

    /// <summary>The path of a request. HAProxy also takes a whole URL, <c>*</c>, and a word without a slash.</summary>
    private static string GetPath(string uri) =>
        uri.StartsWith('/') ? uri
        : Uri.TryCreate(uri, UriKind.Absolute, out var url) && url.Scheme is "http" or "https" ? url.PathAndQuery
        : uri == "*" ? "/"
        : $"/{uri}";

    private static string? GetExpectedStatus(HaproxyLine line) =>
        line.StartsWith("http-check", "expect", "status")
        && line.Words.Count == 4
        && int.TryParse(line[3], NumberStyles.None, CultureInfo.InvariantCulture, out _)
            ? line[3]
            : null;
}
