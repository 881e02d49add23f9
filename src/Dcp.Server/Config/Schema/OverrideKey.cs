namespace Dcp.Server.Config.Schema;

/// <summary>A key with which an entry overrides a setting.</summary>
/// <param name="overriddenEntryText">Names the entry that this key also overrides, for the description; null if
/// none.</param>
internal sealed class OverrideKey<TModel>(
    Setting setting,
    string? overriddenEntryText,
    Func<TModel, EntryOverrides> get,
    Func<TModel, EntryOverrides, TModel> set
) : Key<TModel>(setting.EntryKeyName, Describe(setting, overriddenEntryText), setting.EntryKeyAlias)
    where TModel : class
{
    public override string AllowedValues => $"{setting.AllowedValues}, or -1 for the default";

    public override TModel? Apply(TModel model, string text) =>
        setting.Apply(get(model), text) is { } overrides ? set(model, overrides) : null;

    private static string Describe(Setting setting, string? overriddenEntryText)
    {
        var globalSettingText =
            SettingsTable.Find(setting.Name) is null ? null
            : setting.EntryKeyName == setting.Name ? "the global setting"
            : setting.Name;
        if (overriddenEntryText is null && globalSettingText is null)
            return setting.Description;
        var overridden = string.Join(" and ", new[] { overriddenEntryText, globalSettingText }.OfType<string>());
        var zeroHint = setting.ZeroIsUnset ? "; 0 inherits it" : "";
        var alias = setting.EntryKeyAlias is { } aliasName ? $" (alias: {aliasName})" : "";
        return $"Overrides {overridden}{zeroHint}{alias}.";
    }
}
