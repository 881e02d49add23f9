namespace Dcp.Server.Config.Schema;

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
