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
                comparison.Targets.SelectMany(target => GetFindings(comparison, target))
            )}</p></header>
            <section>
            <p class="note">The tables show mean latency in milliseconds, measured by the clients.</p>
            <div class="tables">{comparison.Targets.Select(target => RenderTable(comparison, target))}</div>
            </section>
            </article>

            """;
    }

    private static IEnumerable<string> GetFindings(VariantComparison comparison, string target)
    {
        var first = comparison.Variants[0];
        foreach (var other in comparison.Variants.Skip(1))
        {
            if (first.FindTarget(target)?.Cycle is { } firstCycle && other.FindTarget(target)?.Cycle is { } otherCycle)
                yield return $"{Numbers.Capitalize(target)}: a cycle took {Numbers.Latency(otherCycle.MeanMs)} "
                    + $"on average with {other.Name} instead of "
                    + $"{Numbers.Latency(firstCycle.MeanMs)} with {first.Name} ({DescribeChange(comparison, other, target, RunGroup.WholeCycleName).Text}).";
        }
    }

    private static Html RenderTable(VariantComparison comparison, string target)
    {
        var first = comparison.Variants.Select(variant => variant.FindTarget(target)).First(item => item is not null)!;
        return $"""
            <div class="wide"><table class="comparison">
            <caption class="{first.CssClass}">{target}</caption>
            <thead><tr><th>Operation</th><th>{comparison.Variants[0].Name}</th>{comparison
                .Variants.Skip(1)
                .Select(variant => (Html)$"<th>{variant.Name}</th><th>Difference</th>")}</tr></thead>
            <tbody>{first
                .Operations.OrderBy(item => item.Id == RunGroup.WholeCycleName ? 0 : 1)
                .Select(item => RenderRow(comparison, target, item.Id))}</tbody>
            </table></div>
            """;
    }

    private static Html RenderRow(VariantComparison comparison, string target, string operation)
    {
        return $"""
            <tr><th scope="row">{RunGroup.GetDisplayName(operation)}</th>{comparison.Variants.Select((variant, index) =>
                (Html)$"<td>{ReportPage.RenderCell(variant.FindTarget(target)?.GetStats(operation, item => item.MeanMs), Numbers.Compact)}</td>{(index == 0 ? Html.Empty : RenderDifference(variant))}"
            )}</tr>

            """;

        Html RenderDifference(VariantComparison.Variant variant)
        {
            var (text, verdict) = DescribeChange(comparison, variant, target, operation);
            return $"""<td class="change {ReportPage.GetCssClass(verdict)}">{text}</td>""";
        }
    }

    private static (string Text, Verdict Verdict) DescribeChange(
        VariantComparison comparison,
        VariantComparison.Variant variant,
        string target,
        string operation
    )
    {
        var change = VariantComparison.Compare(comparison.Variants[0], variant, target, run =>
            TargetRuns.FindOperation(run, operation)?.MeanMs
        );
        return (change?.DescribeTime() ?? "–", change?.GetVerdict(isLowerBetter: true) ?? Verdict.Same);
    }
}
