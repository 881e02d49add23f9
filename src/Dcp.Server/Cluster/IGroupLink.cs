namespace Dcp.Server.Cluster;

/// <summary>The connection to the other members.</summary>
internal interface IGroupLink
{
    /// <summary>Any thread: runs the action on the thread of the group's events.</summary>
    void Post(Action action);

    /// <summary>Any thread: the result of the function, which runs on the thread of the group's events.</summary>
    Task<T> InvokeAsync<T>(Func<T> function)
    {
        TaskCompletionSource<T> result = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(() =>
        {
            try
            {
                result.SetResult(function());
            }
            catch (Exception exception)
            {
                result.SetException(exception);
            }
        });
        return result.Task;
    }

    /// <summary>Sends a message to all members, including this one. On the thread of the group's events.</summary>
    void Send(byte[] message);
}
