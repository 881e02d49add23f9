namespace Dcp.Server.Takeover;

/// <summary>Runs tasks one after the other, in the order of the calls. Any thread.</summary>
internal sealed class SerialQueue
{
    private Task _lastTask = Task.CompletedTask;

    internal async Task RunAsync(Func<Task> work)
    {
        TaskCompletionSource completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await Interlocked.Exchange(ref _lastTask, completion.Task);
        try
        {
            await work();
        }
        finally
        {
            completion.SetResult();
        }
    }
}
