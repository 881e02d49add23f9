namespace Dcp.Server.Config.Table;

/// <summary>A key in a section whose values make a <typeparamref name="TModel"/>.</summary>
public abstract class Key<TModel>
    where TModel : class
{
    private protected Key(string name, string meaning, string? alias = null) =>
        (Name, Meaning, Alias) = (name, meaning, alias);

    public string Name { get; }

    /// <summary>An older name for the same key, or null.</summary>
    public string? Alias { get; }

    /// <summary>Its effect, in one line.</summary>
    public string Meaning { get; }

    /// <summary>The allowed values, for messages and the documentation.</summary>
    public abstract string Allowed { get; }

    /// <summary>The reason why the key has no effect in this version; null if it has.</summary>
    public virtual string? NoEffect => null;

    /// <summary>The model with the new value, or null if <paramref name="text"/> is not valid for this key.</summary>
    public abstract TModel? Apply(TModel model, string text);

    internal string BadValueText(string value) =>
        $"invalid value \"{SettingsTable.Shorten(WithoutLogin(value))}\" for {Name}; expected {Allowed}";

    /// <summary>Removes the login from a web address, which may contain a user and a password.</summary>
    private static string WithoutLogin(string value)
    {
        var start = value.IndexOf("://", StringComparison.Ordinal) + 3;
        var end = value.LastIndexOf('@');
        return start >= 3 && end >= start ? $"{value[..start]}...{value[end..]}" : value;
    }
}
