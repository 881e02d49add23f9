using Npgsql;

namespace Dcp.Workload.Database;

/// <summary>Waits until a newly started server accepts connections.</summary>
internal static class DatabaseReadiness
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(60);

    /// <param name="name">Name of the process for error messages.</param>
    /// <exception cref="DatabaseUnavailableException">
    /// The process exited, rejected the login, or was not ready within a minute.
    /// </exception>
    public static async Task<NpgsqlConnection> WaitAsync(
        NpgsqlDataSource source,
        GuardedProcess process,
        string name,
        CancellationToken cancellation
    )
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(ReadyTimeout);
        Exception? lastError = null;
        try
        {
            while (!process.HasExited)
            {
                try
                {
                    return await source.OpenConnectionAsync(timeout.Token);
                }
                catch (NpgsqlException e)
                    when (e is not PostgresException || e.SqlState == PostgresErrorCodes.CannotConnectNow)
                {
                    // Not listening yet, or still starting up.
                    lastError = e;
                }

                await Task.Delay(PollInterval, timeout.Token);
            }
        }
        catch (PostgresException e)
        {
            throw new DatabaseUnavailableException(
                $"{name} is up but rejected the login: {e.MessageText} (SQLSTATE {e.SqlState})",
                e
            );
        }
        catch (OperationCanceledException e) when (!cancellation.IsCancellationRequested)
        {
            throw new DatabaseUnavailableException(
                $"{name} was not ready after {ReadyTimeout.TotalSeconds:0} s: {(lastError ?? e).Message}",
                lastError ?? e
            );
        }

        var log = await process.WaitForExitAsync(cancellation);
        throw new DatabaseUnavailableException($"{name} exited during startup:\n{log}");
    }
}
