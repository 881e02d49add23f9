namespace Dcp.Server.Config;

/// <summary>
/// A place in CockroachDB's format: tiers from the widest to the narrowest, <c>region=eu-west1,zone=b</c>.
/// </summary>
public sealed record Locality(string Text)
{
    public const string AllowedForms = "locality tiers, such as region=NAME,zone=NAME";

    private const int MaxTiers = 15;

    /// <summary>The locality of a host that has not reported one. It is farther away than any other.</summary>
    public static readonly Locality Unknown = new("");

    private readonly string[] _tiers = Text.Split(
        ',',
        StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries
    );

    public bool Equals(Locality? other) => other is not null && other.Text == Text;

    public override int GetHashCode() => Text.GetHashCode(StringComparison.Ordinal);

    /// <summary>Null if the text has another form.</summary>
    public static Locality? Parse(string text)
    {
        Locality locality = new(text);
        var isValid =
            locality._tiers.Length is > 0 and <= MaxTiers
            && Array.TrueForAll(locality._tiers, tier =>
                tier.IndexOf('=', StringComparison.Ordinal) is > 0 and var equalsIndex && equalsIndex < tier.Length - 1
            );
        return isValid ? locality : null;
    }

    /// <summary>The number of tiers from the first different one on; 0 for the same place.</summary>
    public int DistanceTo(Locality other)
    {
        var sharedTiers = 0;
        while (sharedTiers < _tiers.Length && Array.IndexOf(other._tiers, _tiers[sharedTiers]) >= 0)
            sharedTiers++;
        return _tiers.Length - sharedTiers;
    }
}
