using System.Collections.Concurrent;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Cockroach;

/// <summary>
/// Clients that run transactions through a pooler without a pause, reconnecting after an error. Half of them send
/// single statements, and half transaction blocks. Every error is noted with its SQLSTATE.
/// </summary>
internal sealed class TransactionLoad : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopSource = new();
    private readonly Task[] _clientTasks;
    private long _completedCount;

    private TransactionLoad(PoolerProcess pooler, int clientCount, string database) =>
        _clientTasks = [
            .. Enumerable.Range(0, clientCount).Select(clientNumber => RunAsync(pooler, clientNumber, database)),
        ];

    /// <summary>The number of successful transactions.</summary>
    internal long CompletedCount => Volatile.Read(ref _completedCount);

    /// <summary>The SQLSTATE and message of each failed transaction.</summary>
    internal ConcurrentQueue<(string State, string Text, bool IsSingleRead)> Errors { get; } = new();

    internal static async Task<TransactionLoad> StartAsync(
        PoolerProcess pooler,
        int clientCount,
        string database = "app"
    )
    {
        TransactionLoad load = new(pooler, clientCount, database);
        await load.WaitForTransactionsAsync(clientCount * 10);
        return load;
    }

    /// <summary>Waits until the given number of further transactions has completed.</summary>
    internal Task WaitForTransactionsAsync(long transactions)
    {
        var targetCount = CompletedCount + transactions;
        return Eventually.TrueAsync(
            () => CompletedCount >= targetCount,
            () => $"{CompletedCount} of {targetCount}",
            seconds: 300
        );
    }

    internal async Task StopAsync()
    {
        await _stopSource.CancelAsync();
        await Task.WhenAll(_clientTasks);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stopSource.Dispose();
    }

    private async Task RunAsync(PoolerProcess pooler, int clientNumber, string database)
    {
        NpgsqlConnection? connection = null;
        while (!_stopSource.IsCancellationRequested)
        {
            try
            {
                connection ??= await pooler.ConnectAsync(database);
                if (clientNumber % 2 == 0)
                {
                    await connection.ScalarAsync($"select {clientNumber}");
                }
                else
                {
                    await connection.ExecuteAsync("begin");
                    await connection.ScalarAsync($"select {clientNumber} from pg_sleep(0.005)");
                    await connection.ExecuteAsync("commit");
                }

                Interlocked.Increment(ref _completedCount);
            }
            catch (NpgsqlException error)
            {
                Errors.Enqueue(
                    ((error as PostgresException)?.SqlState ?? "none", error.Message, clientNumber % 2 == 0)
                );
                if (connection is not null)
                    await connection.DisposeAsync();
                connection = null;
            }
        }

        if (connection is not null)
            await connection.DisposeAsync();
    }
}
