namespace Dcp.Server.Sql;

/// <summary>Tells which of a database's settings every session may change. Immutable. Any thread.</summary>
internal sealed class SettingContexts
{
    /// <summary>The settings that need no privilege and those of preloaded modules, with their contexts.</summary>
    private readonly Dictionary<string, string> _contextBySetting = new(StringComparer.OrdinalIgnoreCase);

    /// <param name="pairs">The result of <see cref="CatalogQueries.SelectSettingContexts"/>, if it has one.</param>
    internal SettingContexts(string? pairs)
    {
        foreach (var pair in pairs?.Split(' ') ?? [])
        {
            if (pair.Split('=') is [var setting, var context])
                _contextBySetting[setting] = context;
        }
    }

    /// <summary>The database has not been asked yet.</summary>
    internal static SettingContexts Unknown { get; } = new(null);

    /// <summary>Only a superuser or a grant allows SET and RESET of this setting. False if that is unknown.</summary>
    internal bool NeedsPrivilege(string name) =>
        _contextBySetting.TryGetValue(name, out var context)
            ? context != "user"
            : _contextBySetting.Count > 0 && !SettingNames.IsUnlisted(name) && !SettingNames.AreEqual(name, "seed");

    /// <summary>
    /// Every session accepts any value for this custom setting, until a library that defines it is loaded.
    /// </summary>
    internal bool IsPlaceholder(string name) => SettingNames.IsCustom(name) && !_contextBySetting.ContainsKey(name);
}
