namespace Dcp.Server.Session;

/// <summary>
/// Connects to the first candidate that responds, like Happy Eyeballs (RFC 8305). An attempt begins when the one before
/// it has failed, or has had its head start. Earlier attempts continue, so a slow server can still win.
/// </summary>
internal static class ConnectionRace
{
    /// <summary>Null if all attempts fail, or the race is canceled. No attempt outlives it.</summary>
    /// <param name="connect">Returns null if it fails or is canceled.</param>
    internal static async Task<TConnection?> RunAsync<TCandidate, TConnection>(
        IReadOnlyList<TCandidate> candidates,
        Func<TCandidate, CancellationToken, Task<TConnection?>> connect,
        TimeSpan headStart,
        TimeProvider clock,
        CancellationToken cancellation
    )
        where TConnection : class, IAsyncDisposable
    {
        using var raceEnd = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Queue<TCandidate> waiting = new(candidates);
        List<Task<TConnection?>> attempts = [];
        try
        {
            while (!raceEnd.IsCancellationRequested && waiting.Count + attempts.Count > 0)
            {
                if (waiting.TryDequeue(out var candidate))
                    attempts.Add(connect(candidate, raceEnd.Token));
                var pause = Task.Delay(waiting.Count > 0 ? headStart : Timeout.InfiniteTimeSpan, clock, raceEnd.Token);
                if (await Task.WhenAny([.. attempts, pause]) is not Task<TConnection?> finished)
                    continue;
                attempts.Remove(finished);
                if (await finished is { } winner)
                    return winner;
            }

            return null;
        }
        finally
        {
            await raceEnd.CancelAsync();
            foreach (var loser in (await Task.WhenAll(attempts)).OfType<TConnection>())
                await loser.DisposeAsync();
        }
    }
}
