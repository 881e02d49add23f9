using Dcp.Server.Pools;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Admin.Shows;

/// <summary>
/// The statements and transactions of each pool that ran again after 40001 (retry_serialization, retry_transactions),
/// and the requests and sessions that moved because a node drains (retry_drained, move_sessions).
/// </summary>
internal sealed class RetriesShow()
    : Show(
        "RETRIES",
        "database = database entry",
        "user = user that logs in to the database",
        "retry_serialization:int4 = configured value",
        "retries:int8 = statement retries after SQLSTATE 40001",
        "recovered:int8 = statements that succeeded on retry",
        "exhausted:int8 = 40001 errors still returned to the client",
        "reruns:int8 = requests retried on another connection after theirs was lost",
        "retry_transactions:int4 = configured value",
        "transaction_reruns:int8 = retries of whole transactions",
        "transactions_recovered:int8 = transactions committed on retry",
        "transactions_given_up:int8 = transactions that still failed with 40001",
        "sessions_moved:int8 = sessions moved to another server connection",
        "sessions_kept:int8 = sessions that could not be moved"
    )
{
    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context) =>
        from pool in context.Host.Pools.All
        orderby pool.Database.Name, pool.User.Name
        select Row(pool);

    private static string?[] Row(Pool pool)
    {
        var sum = Counters.Sum(pool.CountersByReactor);
        return
        [
            pool.Database.Name,
            pool.User.Name,
            Cell.Format(pool.Settings.MaxSerializationRetries),
            Cell.Format(sum.StatementRetries),
            Cell.Format(sum.RetriesSucceeded),
            Cell.Format(sum.RetriesExhausted),
            Cell.Format(sum.RequestRetries),
            Cell.Format(pool.Settings.MaxTransactionRetries),
            Cell.Format(sum.TransactionRetries),
            Cell.Format(sum.TransactionsRecovered),
            Cell.Format(sum.TransactionRetriesExhausted),
            Cell.Format(sum.SessionsMigrated),
            Cell.Format(sum.MigrationsFailed),
        ];
    }
}
