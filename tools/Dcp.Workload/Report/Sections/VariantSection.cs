using Dcp.Workload.Output;

namespace Dcp.Workload.Report.Sections;

/// <summary>Compares the storage formats of a workload's payload on each target.</summary>
internal static class VariantSection
{
    public static Html Render(VariantComparison comparison)
    {
        var names = comparison.Variants.Select(variant => variant.Name).ToArray();
        return $"""
            <article>
            <header><p class="kicker">Workloads {string.Join(
                ", ",
                comparison.Variants.Select(variant => variant.Group.Workload)
            )}</p>
            <h1>{string.Join(", ", names[..^1])} or {names[^1]}</h1>
            <p class="lead">{string.Join(
                ' ',
                comparison.Targets.SelectMany(target => Sentences(comparison, target))
            )}</p></header>
            <section>
            <p class="note">The tables show mean latency in milliseconds, measured by the clients.</p>
            <div class="tables">{comparison.Targets.Select(target => Table(comparison, target))}</div>
            </section>
            </article>

            """;
    }

    private static IEnumerable<string> Sentences(VariantComparison comparison, string target)
    {
        var first = comparison.Variants[0];
        foreach (var other in comparison.Variants.Skip(1))
        {
            if (first.On(target)?.Cycle is { } before && other.On(target)?.Cycle is { } after)
                yield return $"{Numbers.Capital(target)}: a cycle took {Numbers.Latency(after.MeanMs)} "
                    + $"on average with {other.Name} instead of "
                    + $"{Numbers.Latency(before.MeanMs)} with {first.Name} ({Words(comparison, other, target, RunGroup.CycleId).Text}).";
        }
    }

    private static Html Table(VariantComparison comparison, string target)
    {
        var first = comparison.Variants.Select(variant => variant.On(target)).First(one => one is not null)!;
        return $"""
            <div class="wide"><table class="comparison">
            <caption class="{first.Role}">{target}</caption>
            <thead><tr><th>Operation</th><th>{comparison.Variants[0].Name}</th>{comparison
                .Variants.Skip(1)
                .Select(variant => (Html)$"<th>{variant.Name}</th><th>Difference</th>")}</tr></thead>
            <tbody>{first
                .Operations.OrderBy(one => one.Id == RunGroup.CycleId ? 0 : 1)
                .Select(one => Row(comparison, target, one.Id))}</tbody>
            </table></div>
            """;
    }

    private static Html Row(VariantComparison comparison, string target, string operation)
    {
        return $"""
            <tr><th scope="row">{RunGroup.Display(operation)}</th>{comparison.Variants.Select((variant, index) =>
                (Html)$"<td>{Page.Cell(variant.On(target)?.Of(operation, one => one.MeanMs), Numbers.Short)}</td>{(index == 0 ? Html.Empty : Difference(variant))}"
            )}</tr>

            """;

        Html Difference(VariantComparison.Variant variant)
        {
            var (text, verdict) = Words(comparison, variant, target, operation);
            return $"""<td class="change {Page.ClassOf(verdict)}">{text}</td>""";
        }
    }

    private static (string Text, Verdict Verdict) Words(
        VariantComparison comparison,
        VariantComparison.Variant variant,
        string target,
        string operation
    )
    {
        var change = VariantComparison.Compare(comparison.Variants[0], variant, target, run =>
            TargetRuns.Find(run, operation)?.MeanMs
        );
        return (change?.OfTime() ?? "–", change?.Verdict(isLessBetter: true) ?? Verdict.Same);
    }
}
