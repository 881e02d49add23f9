namespace Dcp.Server.Config.Schema;

/// <summary>A key with which an entry overrides a setting.</summary>
/// <param name="overriddenEntry">The text for the database's value, if a user's entry overrides that too; otherwise
/// null.</param>
internal sealed class OverrideKey<TModel>(
    Setting setting,
    string? overriddenEntry,
    Func<TModel, EntryOverrides> get,
    Func<TModel, EntryOverrides, TModel> set
) : Key<TModel>(setting.EntryName, Describe(setting, overriddenEntry), setting.EntryAlias)
    where TModel : class
{
    public override string Allowed => $"{setting.Allowed}, or -1 for the default";

    public override TModel? Apply(TModel model, string text) =>
        setting.Apply(get(model), text) is { } overrides ? set(model, overrides) : null;

    private static string Describe(Setting setting, string? overriddenEntry)
    {
        var global =
            SettingsTable.Find(setting.Name) is null ? null
            : setting.EntryName == setting.Name ? "the global setting"
            : setting.Name;
        if (overriddenEntry is null && global is null)
            return setting.Description;
        var overridden = string.Join(" and ", new[] { overriddenEntry, global }.OfType<string>());
        var zeroHint = setting.ZeroIsUnset ? "; 0 inherits it" : "";
        var alias = setting.EntryAlias is { } older ? $" (alias: {older})" : "";
        return $"Overrides {overridden}{zeroHint}{alias}.";
    }
}
