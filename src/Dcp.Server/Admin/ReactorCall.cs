using Dcp.Net;

namespace Dcp.Server.Admin;

/// <summary>Reads values that belong to another reactor.</summary>
internal static class ReactorCall
{
    /// <summary>
    /// Runs <paramref name="read"/> on <paramref name="reactor"/>. Any thread; the caller resumes in its own context.
    /// </summary>
    internal static Task<T> RunAsync<T>(Reactor reactor, Func<T> read)
    {
        TaskCompletionSource<T> completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
        reactor.Post(() =>
        {
            try
            {
                completion.SetResult(read());
            }
            catch (Exception exception)
            {
                completion.SetException(exception);
            }
        });
        return completion.Task;
    }
}
