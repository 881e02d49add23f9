using Dcp.Workload.Connections;
using Dcp.Workload.Statistics;
using Npgsql;

namespace Dcp.Workload.Results;

/// <summary>The outcomes of a run's requests. A request is one transaction of the workload, with its retries.</summary>
/// <param name="Failed">Requests that ended with an error from the server.</param>
/// <param name="Unanswered">Requests whose outcome the client never learned. They may have committed.</param>
public sealed record RequestCounts(long Answered, long Failed, long Unanswered)
{
    public static RequestCounts From(params IReadOnlyList<RunResult> runs)
    {
        var errors = runs.SelectMany(run => run.Errors)
            .Where(error => OperationNames.IsRequest(error.Operation))
            .ToLookup(error => IsOutcomeUnknown(error.SqlState), error => error.Count);
        return new(
            runs.SelectMany(run => run.Operations).Where(o => OperationNames.IsRequest(o.Id)).Sum(o => o.Count),
            errors[false].Sum(),
            errors[true].Sum() + runs.Sum(run => run.Losses?.Hung ?? 0)
        );
    }

    public override string ToString() => $"{Answered:N0} answered, {Failed:N0} failed, {Unanswered:N0} unanswered";

    private static bool IsOutcomeUnknown(string sqlState) =>
        sqlState
            is DatabaseError.NoSqlState
                or PostgresErrorCodes.TransactionResolutionUnknown
                or PostgresErrorCodes.StatementCompletionUnknown;
}
