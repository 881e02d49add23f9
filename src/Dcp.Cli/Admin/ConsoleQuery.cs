using System.Net.Sockets;
using Dcp.Client;

namespace Dcp.Cli.Admin;

/// <summary>Runs a console command that the user may interrupt.</summary>
internal static class ConsoleQuery
{
    private static readonly TimeSpan s_cancelTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_cancelRetryInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// Passes an interruption on, as psql does, so that the console undoes a PAUSE. A cancel request that arrives
    /// before the command has no effect, so it is repeated until the command ends.
    /// </summary>
    internal static async Task<SimpleQueryResult> RunAsync(
        SimpleQueryClient client,
        string commandText,
        CancellationToken interruption
    )
    {
        using CancellationTokenSource abortSource = new();
        var queryTask = client.QueryAsync(commandText, abortSource.Token);
        try
        {
            return await queryTask.WaitAsync(interruption);
        }
        catch (OperationCanceledException) when (interruption.IsCancellationRequested)
        {
            abortSource.CancelAfter(s_cancelTimeout);
            while (!queryTask.IsCompleted)
            {
                try
                {
                    await client.CancelAsync(abortSource.Token);
                }
                catch (Exception e) when (e is IOException or SocketException)
                {
                    // The query's result will show whether the console is gone or only refuses new connections.
                }

                await Task.WhenAny(queryTask, Task.Delay(s_cancelRetryInterval, abortSource.Token));
            }

            return await queryTask;
        }
    }
}
