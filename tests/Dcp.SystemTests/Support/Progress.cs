namespace Dcp.SystemTests.Support;

/// <summary>Lets a test wait for the progress of its clients instead of for a time.</summary>
internal static class Progress
{
    /// <summary>Waits until each client has done more work. Fails the test if a client has failed.</summary>
    /// <param name="stepCounts">Number of each client's completed steps, counted by the client.</param>
    internal static Task WaitForAllAsync(int[] stepCounts, IReadOnlyCollection<Task> clients)
    {
        int[] initialCounts = [.. stepCounts];
        return Eventually.TrueAsync(
            async () =>
            {
                foreach (var client in clients.Where(client => client.IsFaulted))
                    await client;
                return initialCounts.Index().All(client => Volatile.Read(ref stepCounts[client.Index]) != client.Item);
            },
            () => $"Steps before: {string.Join(' ', initialCounts)}. Now: {string.Join(' ', stepCounts)}.",
            source: "every client has made progress"
        );
    }
}
