using Dcp.Server.Config.Schema;

namespace Dcp.Cli.Manual;

/// <summary><c>dcp.ini(5)</c>: all settings, from the same tables with which the file is read.</summary>
internal static class ConfigurationPage
{
    internal const string Name = "dcp.ini";

    internal static string Render()
    {
        ManPageWriter page = new(Name, 5, "configuration file for dcp");
        page.AddSection("DESCRIPTION");
        page.AddParagraph(
            "The file has the format of PgBouncer's `pgbouncer.ini`, and dcp also accepts an existing one. "
                + "`dcp check` FILE reports each problem with its line number."
        );
        page.AddExample(
            """
            ; comments must be on their own line
            [databases]
            app = host=10.0.0.11,10.0.0.12 port=5432 pool_size=20
            reports = host=10.0.0.12 user=reporter password='it''s secret'

            [pgbouncer]
            listen_addr = *
            auth_file = /etc/dcp/userlist.txt
            query_wait_timeout = 30s
            """
        );
        page.AddParagraph(
            "Time units are ms, s, min, h and d. Size units are kB, MB and GB. `%include` FILE inserts another file."
        );
        page.AddSection("[pgbouncer]");
        foreach (var setting in SettingsTable.All)
            page.AddEntry(
                setting.Name,
                Describe(setting.AllowedValues, setting.Description, setting.NoEffectReason)
                    + (setting.DefaultText is { Length: > 0 } value ? $" Default: {value}." : "")
                    + (setting.IsChangeable ? "" : " Changing it requires a restart.")
            );
        WriteKeys(
            page,
            "[databases]",
            "Each entry has the form NAME = KEY=VALUE ... The name * matches any database that is not listed.",
            DatabaseKeys.All
        );
        WriteKeys(page, "[users]", "Each entry has the form NAME = KEY=VALUE ...", UserKeys.All);
        WriteKeys(page, "[peers]", "Each entry has the form NUMBER = KEY=VALUE ...", PeerKeys.All);
        WriteKeys(
            page,
            "[frontend NAME]",
            "A listener that forwards TCP connections without pooling.",
            FrontendKeys.All
        );
        WriteKeys(page, "server NAME, in [frontend NAME]", "A host that the frontend forwards to.", TargetKeys.All);
        WriteKeys(page, "[web]", "The web dashboard, for monitoring and administration.", WebKeys.All);
        WriteKeys(page, "[metrics]", "Metrics export over OTLP.", MetricsKeys.All);
        page.AddSection("SEE ALSO");
        page.AddParagraph(
            "`dcp`(1). `dcp help` PAGE shows the page docs/PAGE.md. The pages are also in /usr/share/doc/dcp/docs."
        );
        return page.ToString();
    }

    private static void WriteKeys<TModel>(
        ManPageWriter page,
        string section,
        string introduction,
        IEnumerable<Key<TModel>> keys
    )
        where TModel : class
    {
        page.AddSection(section);
        page.AddParagraph(introduction);
        foreach (var key in keys)
            page.AddEntry(key.Name, Describe(key.AllowedValues, key.Description, key.NoEffectReason));
    }

    private static string Describe(string allowedValues, string description, string? noEffectReason) =>
        $"{description} Value: {allowedValues}.{(noEffectReason is null ? "" : $" Accepted but has no effect: {noEffectReason}.")}";
}
