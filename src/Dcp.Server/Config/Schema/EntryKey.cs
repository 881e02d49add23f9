namespace Dcp.Server.Config.Schema;

/// <summary>A key=value of an entry in [databases], [users] or [peers].</summary>
internal sealed class EntryKey<TModel, T>(
    string name,
    ValueKind<T> kind,
    Func<TModel, T, TModel> set,
    string description
) : Key<TModel>(name, description)
    where TModel : class
{
    public override string AllowedValues => kind.AllowedValues;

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
        string description
    ) => new EntryKey<TModel, T>(name, kind, set, description);
}
