using System.Data;
using Dcp.Terminal;
using Dcp.Workload.Connections;
using Dcp.Workload.Workloads;
using Npgsql;

namespace Dcp.Workload.Running.Workers;

/// <summary>
/// Runs a transaction, again where the database asks for that, and times it from the first attempt to the last: what
/// its user waits for. Used by one client.
/// </summary>
internal sealed class TransactionRunner(
    RetryPolicy policy,
    WorkerStatistics statistics,
    bool autocommit,
    string workload,
    Random random,
    TimeProvider time
)
{
    /// <param name="isMeasured">The transaction is counted; false during the warm-up.</param>
    /// <param name="lag">Delay of its cycle's start under a target rate. A user would have waited for this time too, so
    /// it is part of the latency.</param>
    /// <exception cref="WorkloadFailedException">The error is one that every other client will meet too.</exception>
    /// <exception cref="OperationCanceledException">The run was abandoned while the next attempt had to
    /// wait.</exception>
    public async Task<TransactionOutcome> RunAsync(
        WorkloadTransaction transaction,
        WorkloadConnection connection,
        bool isMeasured,
        TimeSpan lag,
        CancellationToken abandon
    )
    {
        if (transaction.RunAsync is null)
        {
            if (isMeasured)
                statistics.CountSkipped(transaction.Name);
            return TransactionOutcome.Done;
        }

        var began = time.GetTimestamp();
        for (var retry = 0; ; retry++)
        {
            var error = await AttemptAsync(transaction, transaction.RunAsync, connection);
            if (error is null)
            {
                if (isMeasured)
                    statistics.Record(transaction.Name, lag + time.GetElapsedTime(began));
                return TransactionOutcome.Done;
            }

            if (
                error.IsRetryable
                && retry < (transaction.Retries ?? int.MaxValue)
                && policy.DelayBefore(retry, random) is TimeSpan delay
            )
            {
                if (isMeasured)
                    statistics.CountRetry();
                await Task.Delay(delay, time, abandon);
                continue;
            }

            if (isMeasured)
                statistics.Errors.Add(transaction.Name, error);
            if (error.IsFatal)
                throw new WorkloadFailedException(Explain(transaction, error));
            return connection.Connection.State == ConnectionState.Open
                ? TransactionOutcome.Failed
                : TransactionOutcome.Lost;
        }
    }

    private async Task<DatabaseError?> AttemptAsync(
        WorkloadTransaction transaction,
        Func<WorkloadConnection, CancellationToken, Task> run,
        WorkloadConnection connection
    )
    {
        NpgsqlTransaction? open = null;
        var isEnding = false;
        try
        {
            // Statements are not cancelled when a run ends: that would add a connection for each cancel to the load.
            if (!autocommit || transaction.IsExplicit)
                open = await connection.Connection.BeginTransactionAsync(transaction.Isolation, CancellationToken.None);
            await run(connection, CancellationToken.None);
            isEnding = true;
            if (open is not null)
                await open.CommitAsync(CancellationToken.None);
            return null;
        }
        catch (Exception e) when (DatabaseError.IsExpected(e))
        {
            var error = DatabaseError.From(e);
            // A COMMIT that has failed has rolled back.
            return await RollBackAsync(isEnding ? null : open, connection) ?? error;
        }
        finally
        {
            if (open is not null)
                await open.DisposeAsync();
        }
    }

    /// <summary>
    /// Ends a failed transaction. A connection lost here hides the first error no longer than the next attempt would.
    /// </summary>
    private static async Task<DatabaseError?> RollBackAsync(NpgsqlTransaction? open, WorkloadConnection connection)
    {
        if (open is null || connection.Connection.State != ConnectionState.Open)
            return null;
        try
        {
            await open.RollbackAsync(CancellationToken.None);
            return null;
        }
        catch (Exception e) when (DatabaseError.IsExpected(e))
        {
            return DatabaseError.From(e);
        }
    }

    private string Explain(WorkloadTransaction transaction, DatabaseError error)
    {
        var hint = error.SqlState switch
        {
            PostgresErrorCodes.UndefinedTable => WorkloadRegistry.HintForMissingTable(workload),
            PostgresErrorCodes.InvalidSqlStatementName or PostgresErrorCodes.DuplicatePreparedStatement =>
                "; prepared statements do not survive this pooler, --no-prepare leaves them out",
            _ => "",
        };
        return $"{transaction.Name}: {error.Describe()}{hint}";
    }
}

/// <summary>Outcome of a transaction.</summary>
internal enum TransactionOutcome
{
    Done,

    /// <summary>An error, which is counted; the connection is fit for the next one.</summary>
    Failed,

    /// <summary>The connection is gone, which is counted.</summary>
    Lost,
}
