namespace Dcp.Server.Sql;

/// <summary>The things that the use of a function, a view or a table may do. Immutable.</summary>
/// <param name="Settings">The names of the settings that it may change.</param>
/// <param name="Does">The reason for its effects, as the rest of a sentence: "runs LISTEN".</param>
internal sealed record NameEffect(StateEffects Effects, TextTraits Traits, string[] Settings, string? Does)
{
    /// <summary>Limit of the settings of one name. No more could follow a client.</summary>
    private const int MostSettings = CustomNames.Most;

    /// <summary>Limit of the length of a reason. The end of a longer chain of calls is the useful part.</summary>
    private const int LongestReason = 240;

    internal NameEffect(StateEffects effects, TextTraits traits = TextTraits.None, string? does = null)
        : this(effects, traits, [], does) { }

    /// <summary>The effect of a name that is known to do nothing of note.</summary>
    internal static NameEffect None { get; } = new(StateEffects.None);

    /// <summary>The reason for a statement that uses the name: "calls f, which runs LISTEN".</summary>
    internal string? Why { get; private init; }

    /// <summary>Adds the words that lead to the name, such as "calls f".</summary>
    internal NameEffect By(string use) =>
        Does is null
            ? this
            : this with
            {
                Why =
                    Does.Length > LongestReason
                        ? $"{use}, which in the end {Does[(Does.LastIndexOf(", which ", StringComparison.Ordinal) + 8)..]}"
                        : $"{use}, which {Does}",
            };

    /// <summary>This effect together with another one; the same object if that adds nothing.</summary>
    internal NameEffect With(NameEffect other, string? does)
    {
        var effects = Effects | other.Effects;
        var settings = Union(Settings, other.Settings, ref effects);
        if (effects == Effects && (Traits | other.Traits) == Traits && settings.Length == Settings.Length)
            return this;

        var isWorse = (effects & ~Effects & StateEffects.Unknown) != 0;
        return new(effects, Traits | other.Traits, settings, isWorse ? does ?? Does : Does ?? does);
    }

    /// <summary>The names in either list. If they are too many, <paramref name="effects"/> says so instead.</summary>
    internal static string[] Union(string[] one, string[] other, ref StateEffects effects)
    {
        if (one.Length == 0 || other.Length == 0)
            return one.Length == 0 ? other : one;

        string[] all = [.. one.Union(other, StringComparer.OrdinalIgnoreCase)];
        if (all.Length > MostSettings)
            effects |= StateEffects.Unknown;

        return all.Length == one.Length || all.Length > MostSettings ? one : all;
    }
}
