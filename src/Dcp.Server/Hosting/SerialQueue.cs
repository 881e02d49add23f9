namespace Dcp.Server.Hosting;

/// <summary>Runs tasks one after the other, in the order of the calls. Any thread.</summary>
internal sealed class SerialQueue
{
    private Task _last = Task.CompletedTask;

    internal async Task RunAsync(Func<Task> work)
    {
        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await Interlocked.Exchange(ref _last, done.Task);
        try
        {
            await work();
        }
        finally
        {
            done.SetResult();
        }
    }
}
