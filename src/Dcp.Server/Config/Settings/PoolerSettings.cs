using Dcp.Server.Config.Schema;

namespace Dcp.Server.Config;

/// <summary>
/// The values of all settings: for the whole process, or for one pool or client (<see
/// cref="EffectiveSettings.GetSettings"/>). Immutable; start from <see cref="Default"/> and use <c>with</c>. The table
/// next to a property has its name, default and meaning. A timeout of zero is off, unless its table says otherwise.
/// </summary>
public sealed partial record PoolerSettings
{
    internal PoolerSettings() { }

    /// <summary>All settings with their defaults.</summary>
    public static PoolerSettings Default => SettingsTable.Defaults;
}
