namespace Dcp.Client;

public static class TaskTimeouts
{
    /// <summary>Neither a timeout nor the task's failure throws, so this is cheap enough for polling.</summary>
    public static async Task<bool> CompletesWithinAsync(this Task task, TimeSpan timeout, TimeProvider clock)
    {
        using CancellationTokenSource delaySource = new();
        await Task.WhenAny(task, Task.Delay(timeout, clock, delaySource.Token)).ConfigureAwait(false);
        delaySource.Cancel();
        return task.IsCompleted;
    }
}
