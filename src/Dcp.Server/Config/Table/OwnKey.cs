namespace Dcp.Server.Config.Table;

/// <summary>A setting as the key of an entry that has a value of its own.</summary>
/// <param name="database">The database's value, if the entry is a user's and its value counts before that.</param>
internal sealed class OwnKey<TModel>(
    Setting setting,
    string? database,
    Func<TModel, OwnSettings> get,
    Func<TModel, OwnSettings, TModel> set
) : Key<TModel>(setting.EntryName, MeaningOf(setting, database), setting.EntryAlias)
    where TModel : class
{
    public override string Allowed => $"{setting.Allowed}, or -1 for the default";

    public override TModel? Apply(TModel model, string text) =>
        setting.Apply(get(model), text) is { } own ? set(model, own) : null;

    private static string MeaningOf(Setting setting, string? database)
    {
        var global =
            SettingsTable.Find(setting.Name) is null ? null
            : setting.EntryName == setting.Name ? "the global setting"
            : setting.Name;
        if (database is null && global is null)
            return setting.Meaning;
        var others = string.Join(" and ", new[] { database, global }.OfType<string>());
        var zero = setting.ZeroIsUnset ? "; 0 inherits it" : "";
        var alias = setting.EntryAlias is { } older ? $" (alias: {older})" : "";
        return $"Overrides {others}{zero}{alias}.";
    }
}
