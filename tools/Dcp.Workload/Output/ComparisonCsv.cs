using System.Globalization;
using System.Text;
using Dcp.Workload.Running.Comparing;

namespace Dcp.Workload.Output;

/// <summary>A comparison as CSV, with a line for each measurement. Latencies are in milliseconds.</summary>
internal static class ComparisonCsv
{
    private const string Header = "target,rounds,operation,figure,median,low,high,improvement_percent";

    public static string Format(ComparisonResult result)
    {
        StringBuilder text = new();
        text.Append(Header).Append('\n');
        foreach (var target in result.Targets)
        {
            AppendLine(text, target, "", "cycles_per_second", target.CyclesPerSecond);
            AppendLine(text, target, "", "connect_mean_ms", target.ConnectMeanMs);
            AppendLine(text, target, "", "pool_wait_mean_ms", target.PoolWaitMeanMs);
            foreach (var operation in target.Operations)
            {
                AppendLine(text, target, operation.Id, "mean_ms", operation.MeanMs);
                AppendLine(text, target, operation.Id, "p50_ms", operation.P50Ms);
                AppendLine(text, target, operation.Id, "p95_ms", operation.P95Ms);
                AppendLine(text, target, operation.Id, "p99_ms", operation.P99Ms);
                AppendLine(text, target, operation.Id, "max_ms", operation.MaxMs);
            }
        }

        return text.ToString();
    }

    private static void AppendLine(
        StringBuilder text,
        TargetStats target,
        string operation,
        string name,
        MetricSummary? metric
    )
    {
        if (metric is null)
            return;
        var rounds = target.Rounds.Count(r => r.Failure is null);
        text.Append(
            CultureInfo.InvariantCulture,
            $"{target.Name},{rounds},{operation},{name},{metric.Median:F3},{metric.Low:F3},{metric.High:F3},{metric.ImprovementPercent:F1}\n"
        );
    }
}
