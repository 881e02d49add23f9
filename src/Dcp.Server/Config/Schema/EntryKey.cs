namespace Dcp.Server.Config.Schema;

/// <summary>A key=value of an entry in [databases], [users] or [peers].</summary>
/// <param name="getFile">Required if the value names a file.</param>
internal sealed class EntryKey<TModel, T>(
    string name,
    ValueKind<T> kind,
    Func<TModel, T, TModel> set,
    string description,
    Func<TModel, string?>? getFile = null
) : Key<TModel>(name, description)
    where TModel : class
{
    public override string AllowedValues => kind.AllowedValues;

    internal override FileRole FileRole { get; } =
        (kind.FileRole == FileRole.None) == (getFile is null)
            ? kind.FileRole
            : throw new ArgumentException("a key that names a file needs both a role and a getter", nameof(getFile));

    internal override string? GetFile(TModel model) => getFile?.Invoke(model);

    public override TModel? Apply(TModel model, string text) =>
        kind.TryParse(text, out var value) ? set(model, value) : null;
}

/// <summary>Makes the keys of a model. Unlike a constructor, the method infers the value's type.</summary>
internal static class KeyFactory<TModel>
    where TModel : class
{
    internal static Key<TModel> Key<T>(
        string name,
        ValueKind<T> kind,
        Func<TModel, T, TModel> set,
        string description,
        Func<TModel, string?>? getFile = null
    ) => new EntryKey<TModel, T>(name, kind, set, description, getFile);
}
