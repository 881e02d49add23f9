using Dcp.Server.Config.Schema;

namespace Dcp.Server.Admin.Shows;

/// <summary>Every setting with its value and default, and whether SET can change it.</summary>
internal sealed class ConfigShow()
    : Show(
        "CONFIG",
        "key = setting",
        "value = current value",
        "default = default value",
        "changeable = whether SET and RELOAD can change it"
    )
{
    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context)
    {
        var settings = context.Host.Settings;
        return SettingsTable.All.Select(setting =>
            new[] { setting.Name, setting.Format(settings), setting.DefaultText, Cell.YesNo(setting.IsChangeable) }
        );
    }
}
