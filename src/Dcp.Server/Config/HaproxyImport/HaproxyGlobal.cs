using System.Text;

namespace Dcp.Server.Config.HaproxyImport;

/// <summary>Translates the global section, and reports the untranslated lines of the defaults sections.</summary>
internal static class HaproxyGlobal
{
    internal static void Write(IEnumerable<HaproxySection> sections, StringBuilder output, ImportNotes notes)
    {
        output.Append(
            "[pgbouncer]\n; the admin console is on the Unix socket: psql -h /tmp -p 6432 -U pgbouncer pgbouncer\n"
        );
        foreach (var line in sections.Where(section => section.Kind == "global").SelectMany(section => section.Lines))
            Translate(line, output, notes);
        foreach (var line in sections.Where(section => section.Kind == "defaults").SelectMany(section => section.Lines))
            HaproxyProxy.ReportIfUntranslated(line, isInDefaults: true, notes);
    }

    private static void Translate(HaproxyLine line, StringBuilder output, ImportNotes notes)
    {
        switch (line.Keyword)
        {
            case "nbthread":
                output.Append("reactors = ").Append(line[1]).Append('\n');
                break;
            case "maxconn":
                notes.ReportUnneeded(line, "only the open file limit applies globally; set maxconn per frontend");
                break;
            case "log":
                notes.ReportUnneeded(
                    line,
                    "dcp logs to standard error; set logfile or syslog in [pgbouncer] to change that"
                );
                break;
            case "daemon"
            or "master-worker"
            or "pidfile"
            or "user"
            or "group"
            or "uid"
            or "gid"
            or "chroot"
            or "ulimit-n":
                notes.ReportUnneeded(line, "the service manager handles this");
                break;
            case "stats":
                notes.ReportUnneeded(line, "use SHOW FRONTENDS, SHOW TARGETS and SET TARGET in the admin console");
                break;
            case "external-check" or "insecure-fork-wanted" or "insecure-setuid-wanted":
                notes.ReportUnneeded(line, "dcp does not run external checks");
                break;
            case var word when word.StartsWith("ssl-", StringComparison.Ordinal) || word is "ca-base" or "crt-base":
                notes.ReportUnneeded(line, "TLS is passed through");
                break;
            case var word when word.StartsWith('.'):
                break;
            case var word
                when word.StartsWith("tune.", StringComparison.Ordinal)
                    || word is "spread-checks" or "nbproc" or "cpu-map":
                notes.ReportUnneeded(line, "it tunes HAProxy internals");
                break;
            default:
                notes.ReportIgnored(line, "dcp has no such setting");
                break;
        }
    }
}
