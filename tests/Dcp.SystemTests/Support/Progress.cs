namespace Dcp.SystemTests.Support;

/// <summary>Lets a test wait for the progress of its clients instead of for a time.</summary>
internal static class Progress
{
    /// <summary>Waits until each client has done more work. Fails the test if a client has failed.</summary>
    /// <param name="done">Number of each client's completed steps, counted by the client.</param>
    internal static Task WaitForAllAsync(int[] done, IReadOnlyCollection<Task> clients)
    {
        int[] before = [.. done];
        return Eventually.TrueAsync(
            async () =>
            {
                foreach (var client in clients.Where(client => client.IsFaulted))
                    await client;
                return before.Index().All(client => Volatile.Read(ref done[client.Index]) != client.Item);
            },
            () => $"Steps before: {string.Join(' ', before)}. Now: {string.Join(' ', done)}.",
            source: "every client has made progress"
        );
    }
}
