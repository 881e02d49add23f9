using Dcp.Server.Config.Table;

namespace Dcp.Cli.Manual;

/// <summary><c>dcp.ini(5)</c>: all settings, from the same tables with which the file is read.</summary>
internal static class ConfigurationPage
{
    internal const string Name = "dcp.ini";

    internal static string Write()
    {
        ManualText page = new(Name, 5, "configuration of dcp");
        page.Section("DESCRIPTION");
        page.Paragraph(
            "A file in the dialect of PgBouncer's `pgbouncer.ini`, which can be given in its place. "
                + "`dcp check` FILE names every problem with its line."
        );
        page.Example(
            """
            ; a comment stands on a line of its own
            [databases]
            app = host=10.0.0.11,10.0.0.12 port=5432 pool_size=20
            reports = host=10.0.0.12 user=reporter password='it''s secret'

            [pgbouncer]
            listen_addr = *
            auth_file = /etc/dcp/userlist.txt
            query_wait_timeout = 30s
            """
        );
        page.Paragraph(
            "Times take ms, s, min, h or d, and sizes kB, MB or GB. `%include` FILE reads another file in place."
        );
        page.Section("[pgbouncer]");
        foreach (var setting in SettingsTable.All)
            page.Entry(
                setting.Name,
                Text(setting.Allowed, setting.Meaning, setting.NoEffect)
                    + (setting.Default is { Length: > 0 } value ? $" Default: {value}." : "")
                    + (setting.Changeable ? "" : " A change needs a restart.")
            );
        Keys(
            page,
            "[databases]",
            "An entry is NAME = KEY=VALUE KEY=VALUE; the name * stands for all others.",
            DatabaseKeys.All
        );
        Keys(page, "[users]", "An entry is NAME = KEY=VALUE KEY=VALUE.", UserKeys.All);
        Keys(page, "[peers]", "An entry is NUMBER = KEY=VALUE KEY=VALUE.", PeerKeys.All);
        Keys(page, "[frontend NAME]", "An address whose connections are passed on as they are.", FrontendKeys.All);
        Keys(page, "server NAME, in [frontend NAME]", "A host to which connections are passed on.", TargetKeys.All);
        Keys(page, "[web]", "A page that shows what dcp does, and lets operators act.", WebKeys.All);
        Keys(page, "[metrics]", "Metrics that are sent by OTLP.", MetricsKeys.All);
        page.Section("SEE ALSO");
        page.Paragraph(
            "`dcp`(1). `dcp help` PAGE shows the pages named docs/PAGE.md. They are also in /usr/share/doc/dcp/docs."
        );
        return page.ToString();
    }

    private static void Keys<TModel>(ManualText page, string section, string about, IEnumerable<Key<TModel>> keys)
        where TModel : class
    {
        page.Section(section);
        page.Paragraph(about);
        foreach (var key in keys)
            page.Entry(key.Name, Text(key.Allowed, key.Meaning, key.NoEffect));
    }

    private static string Text(string allowed, string meaning, string? noEffect) =>
        $"{meaning} Takes {allowed}.{(noEffect is null ? "" : $" Accepted without effect: {noEffect}.")}";
}
