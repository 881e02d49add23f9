using Dcp.Wire;

namespace Dcp.Tests.Simulation.Commits;

/// <summary>Finds the <see cref="Situation"/>s that a client has been through.</summary>
internal static class Coverage
{
    internal static IEnumerable<Situation> Find(ClientView client, Ledger ledger) =>
        client
            .Exchanges.SelectMany(exchange => Find(exchange, ledger))
            .Concat(client.Exchanges.Select(exchange => Classify(exchange.Response.Error)).OfType<Situation>())
            .Distinct();

    private static IEnumerable<Situation> Find(Exchange exchange, Ledger ledger)
    {
        var (request, response) = exchange;
        var hasSucceeded = response is { IsComplete: true, Error: null };
        foreach (var statement in request.Statements)
        {
            if (statement.Kind == StatementKind.RollbackTo && hasSucceeded)
                yield return Situation.RolledBackToSavepoint;
            if (!statement.UsesData)
                continue;
            var entry = ledger[statement.Token];
            var hasMoved = entry.Attempts.Distinct().Count() > 1;
            if (entry.CommitCount > 0)
                yield return response.IsComplete
                    ? Situation.WriteCommitted
                    : statement.Kind switch
                    {
                        StatementKind.Copy => Situation.CopyInDoubt,
                        StatementKind.CommitPrepared => Situation.SecondPhaseInDoubt,
                        _ => Situation.CommittedInDoubt,
                    };
            if (
                hasMoved
                && hasSucceeded
                && statement.Kind == StatementKind.Read
                && response.Status == TransactionStatus.Idle
            )
                yield return Situation.ReadRepeated;
            if (hasMoved && entry.CommitCount == 1 && statement.Kind == StatementKind.Insert)
                yield return Situation.ReplayCommitted;
        }
    }

    private static Situation? Classify(ErrorFields? error) =>
        error switch
        {
            null => null,
            _ when error.Message.Contains("queue_timeout", StringComparison.Ordinal) => Situation.QueueTimedOut,
            _ when error.Message.Contains("query_timeout", StringComparison.Ordinal) => Situation.QueryTimedOut,
            { SqlState: SqlState.QueryCanceled } => Situation.RequestCanceled,
            { SqlState: SqlState.FeatureNotSupported } => Situation.StateRefused,
            _ => null,
        };
}
