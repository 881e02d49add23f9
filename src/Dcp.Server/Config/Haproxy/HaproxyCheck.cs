using System.Text;

namespace Dcp.Server.Config.Haproxy;

/// <summary>The check of a backend's servers, from the backend itself or from a section of its own.</summary>
/// <param name="More">The check's other words in dcp's syntax, each with a space before it.</param>
/// <param name="Port">The port that the check itself names.</param>
internal sealed record HaproxyCheck(string Method, string More, string? Port, bool IsTls)
{
    private static readonly HaproxyCheck s_connect = new("tcp", "", null, false);

    internal static HaproxyCheck Of(HaproxySection section, HaproxyRemarks remarks)
    {
        StringBuilder words = new();
        var option = section.FindLast(line =>
            line.Keyword == "option"
            && (line[1].EndsWith("-check", StringComparison.Ordinal) || line[1] is "httpchk" or "smtpchk")
        );
        switch (option?[1])
        {
            case "pgsql-check":
                return new("pgsql", option[2] == "user" ? $" check_user={option[3]}" : "", null, false);
            case "httpchk":
                var (path, httpPort, isTls) = HaproxyHttpCheck.Read(section, option, words, remarks);
                return new($"http://{path}", words.ToString(), httpPort, isTls);
            case "tcp-check":
                var (method, port) = HaproxyTcpCheck.Read(section, words, remarks);
                return new(method, words.ToString(), port, false);
            default:
                return s_connect;
        }
    }

    /// <summary>
    /// The check of a <c>healthcheck</c> section, whose <c>type</c> uses the same words as a backend's <c>option</c>.
    /// </summary>
    internal static HaproxyCheck Named(string name, int askedAt, HaproxySections all, HaproxyRemarks remarks)
    {
        if (all.First("healthcheck", name) is not { } named)
        {
            remarks.LeftOut(
                askedAt,
                $"healthcheck {name}",
                "no such section; the check only connects, so it cannot tell a standby from a primary"
            );
            return s_connect;
        }

        HaproxySection plain = new(named.Kind, named.Name, named.Number, Defaults: null);
        foreach (var line in named.Lines)
        {
            var own = line.Keyword == "type" ? new HaproxyLine(line.Number, ["option", .. line.Words.Skip(1)]) : line;
            plain.Lines.Add(own);
            if (own != line && own[1] is not ("httpchk" or "tcp-check" or "pgsql-check"))
                remarks.LeftOut(line, "only PostgreSQL and HTTP checks are supported; this check only connects");
            else if (own.Keyword != "option")
                HaproxyProxy.Remark(own, isDefault: false, remarks);
        }
        return Of(plain, remarks);
    }

    /// <summary>The value of <c>check</c> for a server with these words.</summary>
    internal string Text(HaproxyServerWords server)
    {
        var port = (server.Port ?? Port) is { } number ? $":{number}" : "";
        if (Method.StartsWith("http://", StringComparison.Ordinal))
            return $"{(server.IsCheckedByTls ?? IsTls ? "https" : "http")}://{port}{Method[7..]}";
        return port.Length == 0 ? Method : $"{Method}://{port}";
    }
}
