namespace Dcp.Server.Config;

/// <summary>
/// A comma-separated list. It keeps the original text, because the console shows that, and lists are equal if their
/// texts are. Spaces also separate names, as in PgBouncer.
/// </summary>
public sealed class NameList : IEquatable<NameList>
{
    /// <summary>Up to this number of names, a linear search is faster than a set.</summary>
    private const int LinearSearchLimit = 8;

    private static readonly char[] Separators = [',', ' ', '\t'];

    private readonly HashSet<string>? _set;

    public static NameList Empty { get; } = new("");

    public NameList(string text)
    {
        Text = text;
        Names = text.Split(Separators, StringSplitOptions.RemoveEmptyEntries);
        if (Names.Count > LinearSearchLimit)
            _set = new HashSet<string>(Names, StringComparer.Ordinal);
    }

    public string Text { get; }

    public IReadOnlyList<string> Names { get; }

    public bool Contains(string name) => _set?.Contains(name) ?? Names.Contains(name, StringComparer.Ordinal);

    public bool Equals(NameList? other) => other is not null && other.Text == Text;

    public override bool Equals(object? obj) => Equals(obj as NameList);

    public override int GetHashCode() => Text.GetHashCode(StringComparison.Ordinal);

    public override string ToString() => Text;
}
