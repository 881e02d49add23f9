using Dcp.Terminal;
using Dcp.Workload.Report;
using Dcp.Workload.Results;

namespace Dcp.Demo;

/// <summary>The text printed at the end of a demo: the main result, its caveats, then the other parts.</summary>
internal static class DemoSummary
{
    public static string Format(IReadOnlyList<RunResult> runs, int width)
    {
        return string.Join(
            "\n\n",
            RunGroup
                .CreateAll(runs)
                .Select(group =>
                {
                    var findings = Findings.DescribeAll(group);
                    return group.Kind == RunKind.Work
                        ? string.Join(
                            '\n',
                            [TextWidth.Wrap(findings[0], width), "", .. FormatBullets(findings.Skip(1))]
                        )
                        : string.Join('\n', [Heading(group), .. FormatBullets(findings)]);
                })
        );

        IEnumerable<string> FormatBullets(IEnumerable<string> findings) =>
            findings.Select(finding => TextWidth.Wrap($"- {finding}", width, "  "));
    }

    private static string Heading(RunGroup group) =>
        group switch
        {
            { Kind: RunKind.Rate } => FixedRateLatency.Heading(group),
            { Title.Length: > 0 } => group.Title,
            _ => "By number of clients",
        };
}
