using System.Text.Json;
using Dcp.Workload.Report.Sections;
using Dcp.Workload.Results;

namespace Dcp.Workload.Report;

/// <summary>Generates the report from result files: one HTML page, and the same data as CSV and JSON.</summary>
public static class ReportBuilder
{
    public static string Build(IReadOnlyList<RunResult> runs) => Build(RunGroup.CreateAll(runs), []);

    /// <summary>
    /// Reads a directory's results and writes the report's files into the same directory; returns the page's path.
    /// </summary>
    /// <param name="fileProblems">As in <see cref="ReportDirectory.Read"/>; the page lists the omitted files.</param>
    /// <exception cref="InvalidDataException">See <see cref="ReportDirectory.Read"/>.</exception>
    /// <exception cref="IOException">The directory cannot be written to.</exception>
    public static string Write(string directory, ICollection<string>? fileProblems = null)
    {
        var groups = RunGroup.CreateAll(ReportDirectory.Read(directory, fileProblems));
        var path = Path.Combine(directory, ReportDirectory.ReportFileName);
        File.WriteAllText(path, Build(groups, fileProblems ?? []));
        File.WriteAllText(
            Path.Combine(directory, ReportDirectory.OperationsFileName),
            ReportCsv.FormatOperations(groups)
        );
        File.WriteAllText(Path.Combine(directory, ReportDirectory.SamplesFileName), ReportCsv.FormatSamples(groups));
        var summary = JsonSerializer.Serialize(ReportSummary.From(groups), ReportSummaryJson.Default.ReportSummary);
        File.WriteAllText(Path.Combine(directory, ReportDirectory.SummaryFileName), summary + "\n");
        return path;
    }

    private static string Build(IReadOnlyList<RunGroup> groups, ICollection<string> fileProblems)
    {
        var title = string.Join(", ", groups.Select(group => group.Workload).Distinct()) + ": dcp report";
        return ReportPage.Render(
            title,
            $"{fileProblems.Select(RenderSkippedFile)}{groups.GroupBy(group => group.Workload).Select((workloadGroups, index) => Render([.. workloadGroups], $"g{index}"))}{VariantComparison.Find(groups).Select(VariantSection.Render)}"
        );
    }

    private static Html RenderSkippedFile(string problem) => $"""<p class="warning"><b>Skipped:</b> {problem}</p>""";

    /// <param name="groups">The first group is the main subject. Curves and fixed-rate runs become sections.</param>
    private static Html Render(RunGroup[] groups, string id)
    {
        var group = groups[0];
        IEnumerable<Section?> sections =
        [
            .. groups.Select((part, index) => LevelsSection.Create(part, $"{id}n{index}")),
            .. groups.Select((part, index) => RateSection.Create(part, $"{id}r{index}")),
            PhasesSection.Create(group),
            ComparisonSection.Create(group, id + "l"),
            CycleBreakdownSection.Create(group, id + "t"),
            ChartsSection.CreateForClients(group, id + "c"),
            ChartsSection.CreateForDatabase(group, id + "d"),
            StatementsSection.Create(group),
            OtherMetricsSection.Create(group),
            ResultsSection.Create(group),
            SetupSection.Create(group),
        ];
        return $"""
            <article>
            {HeaderSection.Render(group)}
            {Section.Render(sections, id)}
            </article>

            """;
    }
}
