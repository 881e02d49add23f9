namespace Dcp.SystemTests.Support;

/// <summary>Lets a test wait for the progress of its clients instead of for a time.</summary>
internal static class Progress
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);

    /// <summary>Waits until each client has done more work. Fails the test if a client has failed.</summary>
    /// <param name="done">Number of each client's completed steps, counted by the client.</param>
    internal static async Task WaitForAllAsync(int[] done, IReadOnlyCollection<Task> clients)
    {
        int[] before = [.. done];
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(s_timeout);
        for (var i = 0; i < done.Length; i++)
        {
            while (Volatile.Read(ref done[i]) == before[i])
            {
                foreach (var client in clients.Where(client => client.IsFaulted))
                    await client;
                Assert.False(limit.IsCancellationRequested, $"Client {i} has done nothing more within {s_timeout}.");
                await Task.Delay(10, CancellationToken.None);
            }
        }
    }

    /// <summary>Waits until it is so, for as long as <see cref="WaitForAllAsync"/> would.</summary>
    internal static async Task WaitUntilAsync(Func<bool> condition)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(s_timeout);
        while (!condition())
            await Task.Delay(50, limit.Token);
    }
}
