using Dcp.Workload.Results;

namespace Dcp.Workload.Statistics;

/// <summary>Merges results of the same work, from several load generators or from consecutive runs.</summary>
/// <param name="threads">Combines the parts' client counts.</param>
internal sealed class ResultSum(Func<IEnumerable<int>, int> threads)
{
    /// <summary>Null if there are none.</summary>
    public OperationResult? Of(IEnumerable<OperationResult?> parts)
    {
        OperationResult[] known = [.. parts.OfType<OperationResult>()];
        if (known.Length == 0)
            return null;
        HistogramSet sum = new();
        foreach (var part in known)
            sum.Add(part.Id, LatencyHistogram.FromBase64(part.Histogram));
        return sum.ToResult(known[0].Id, threads(known.Select(part => part.Threads))) with
        {
            Skipped = known.All(part => part.Skipped is null) ? null : known.Sum(part => part.Skipped),
        };
    }

    /// <summary>One for each operation.</summary>
    public IReadOnlyList<OperationResult> OfEach(IEnumerable<OperationResult> parts) =>
        [.. parts.GroupBy(part => part.Id).Select(same => Of(same)!)];

    public static IReadOnlyList<ErrorCount> Of(IEnumerable<ErrorCount> parts)
    {
        ErrorTally errors = new();
        foreach (var error in parts)
            errors.Add(error);
        return errors.ToList();
    }
}
