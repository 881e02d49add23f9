using System.Collections.Immutable;

namespace Dcp.Tests.Simulation.Commits;

/// <summary>Finds what a database may have committed of the requests whose responses were lost.</summary>
internal static class PossibleOutcomes
{
    /// <summary>
    /// Returns the committed tokens of every possible run. The database may stop after any statement, and any statement
    /// may fail, which skips the rest of its request.
    /// </summary>
    internal static IEnumerable<ImmutableArray<int>> Find(TransactionState start, IEnumerable<Statement[]> requests)
    {
        List<TransactionState> reached = [start];
        List<TransactionState> running = [start];
        foreach (var request in requests)
        {
            List<TransactionState> failed = [];
            foreach (var statement in request)
            {
                var accepting = running.FindAll(state => state.GetRefusal(statement) is null);
                failed.AddRange(running.Select(state => state.Fail(statement)));
                if (statement.Kind == StatementKind.Call)
                    failed.AddRange(accepting.Select(state => state.Insert(statement.Token).Commit()));
                running = [.. accepting.Select(state => state.Apply(statement))];
                reached.AddRange(running);
            }

            running = [.. failed.Concat(running.Select(state => state.EndRequest())).DistinctBy(Describe)];
            reached.AddRange(running);
        }

        return reached.Select(state => state.Committed);
    }

    /// <summary>Identifies equal states, which would multiply in a long pipeline.</summary>
    private static string Describe(TransactionState state) =>
        $"{state.Status} {string.Join(',', state.Committed)} {string.Join(',', state.Pending)} "
        + string.Join(',', state.Savepoints.Select(savepoint => $"{savepoint.Name}{savepoint.Pending.Length}"));
}
