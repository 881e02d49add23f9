using Dcp.Server.Config.Schema;

namespace Dcp.Server.Admin.Shows;

/// <summary>Every setting with its value and the origin of that value. SHOW CONFIG keeps PgBouncer's columns.</summary>
internal sealed class DcpConfigShow()
    : Show(
        "DCP_CONFIG",
        "key = setting",
        "value = current value",
        "source = file and line, environment variable, `command line`, `SET` or a default"
    )
{
    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context)
    {
        var config = context.Host.Registry.Config;
        return SettingsTable.All.Select(setting =>
            new[] { setting.Name, setting.Format(config.Pooler), config.DescribeSource(setting.Name) }
        );
    }
}
