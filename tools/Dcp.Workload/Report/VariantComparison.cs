using Dcp.Workload.Results;

namespace Dcp.Workload.Report;

/// <summary>Variants of a workload that store the payload in different formats. Indexed JSONB comes first.</summary>
internal sealed record VariantComparison(IReadOnlyList<VariantComparison.Variant> Variants)
{
    // Workload name suffixes and their display names.
    private static readonly (string Suffix, string Name)[] Known =
    [
        ("-jsonb", "JSONB"),
        ("-jsonb-manual", "JSONB without its index"),
        ("-text", "text"),
    ];

    /// <summary>Finds the workloads that ran in more than one variant.</summary>
    public static IEnumerable<VariantComparison> Find(IReadOnlyList<RunGroup> groups) =>
        from one in groups
        where one.Kind == RunKind.Work
        from known in Known
        where one.Workload.EndsWith(known.Suffix, StringComparison.Ordinal)
        group new Variant(known.Name, one) by one.Workload[..^known.Suffix.Length] into variants
        where variants.Count() > 1
        select new VariantComparison([
            .. variants.OrderBy(variant => Array.FindIndex(Known, known => known.Name == variant.Name)),
        ]);

    /// <summary>Targets on which at least two variants ran.</summary>
    public IEnumerable<string> Targets =>
        Variants
            .SelectMany(variant => variant.Group.Targets.Select(target => target.Label))
            .GroupBy(label => label)
            .Where(same => same.Count() > 1)
            .Select(same => same.Key);

    /// <summary>Compares a variant with the first one on the same target.</summary>
    public static Change? Compare(Variant first, Variant other, string target, Func<RunResult, double?> figure) =>
        first.On(target) is { } before && other.On(target) is { } after
            ? Change.Of(before.Values(figure), after.Values(figure), first.Group.Noise(figure))
            : null;

    /// <param name="Name">The display name.</param>
    internal sealed record Variant(string Name, RunGroup Group)
    {
        public TargetRuns? On(string target) => Group.Targets.FirstOrDefault(one => one.Label == target);
    }
}
