namespace Dcp.Server.Config.Schema;

/// <summary>A setting as the key of an entry that has a value of its own.</summary>
/// <param name="database">The database's value, if the entry is a user's and its value counts before that.</param>
internal sealed class OverrideKey<TModel>(
    Setting setting,
    string? database,
    Func<TModel, EntryOverrides> get,
    Func<TModel, EntryOverrides, TModel> set
) : Key<TModel>(setting.EntryName, Describe(setting, database), setting.EntryAlias)
    where TModel : class
{
    public override string Allowed => $"{setting.Allowed}, or -1 for the default";

    public override TModel? Apply(TModel model, string text) =>
        setting.Apply(get(model), text) is { } overrides ? set(model, overrides) : null;

    private static string Describe(Setting setting, string? database)
    {
        var global =
            SettingsTable.Find(setting.Name) is null ? null
            : setting.EntryName == setting.Name ? "the global setting"
            : setting.Name;
        if (database is null && global is null)
            return setting.Description;
        var others = string.Join(" and ", new[] { database, global }.OfType<string>());
        var zero = setting.ZeroIsUnset ? "; 0 inherits it" : "";
        var alias = setting.EntryAlias is { } older ? $" (alias: {older})" : "";
        return $"Overrides {others}{zero}{alias}.";
    }
}
