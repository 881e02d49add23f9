using Dcp.Workload.Results;

namespace Dcp.Workload.Statistics;

/// <summary>Merges results of the same work, from several load generators or from consecutive runs.</summary>
/// <param name="combineClientCounts">Combines the parts' client counts.</param>
internal sealed class ResultMerger(Func<IEnumerable<int>, int> combineClientCounts)
{
    /// <summary>Merges the results of one operation; null if there are none.</summary>
    public OperationResult? Merge(IEnumerable<OperationResult?> parts)
    {
        OperationResult[] results = [.. parts.OfType<OperationResult>()];
        if (results.Length == 0)
            return null;
        HistogramSet merged = new();
        foreach (var part in results)
            merged.Add(part.Id, LatencyHistogram.FromBase64(part.Histogram));
        return merged.ToResult(results[0].Id, combineClientCounts(results.Select(part => part.Threads))) with
        {
            Skipped = results.All(part => part.Skipped is null) ? null : results.Sum(part => part.Skipped),
        };
    }

    /// <summary>Returns one merged result for each operation.</summary>
    public IReadOnlyList<OperationResult> MergeByOperation(IEnumerable<OperationResult> parts) =>
        [.. parts.GroupBy(part => part.Id).Select(grouping => Merge(grouping)!)];

    public static IReadOnlyList<ErrorCount> Merge(IEnumerable<ErrorCount> parts)
    {
        ErrorTally errors = new();
        foreach (var error in parts)
            errors.Add(error);
        return errors.ToList();
    }
}
