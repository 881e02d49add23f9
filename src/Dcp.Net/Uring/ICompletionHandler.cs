namespace Dcp.Net.Uring;

/// <summary>Handles completions for a slot of the reactor. Reactor thread only.</summary>
internal interface ICompletionHandler
{
    /// <param name="operation">The handler's operation that is complete.</param>
    /// <param name="result">The result as from the system call; errors are negative errno values.</param>
    /// <param name="flags">The completion's flags.</param>
    void OnCompleted(UringOperation operation, int result, uint flags);

    /// <summary>
    /// The kernel did not find the operation to cancel. If it is still running, the handler has to cancel it again.
    /// </summary>
    void OnCancelFailed(UringOperation operation);

    /// <summary>The reactor is stopping, so everything has to end.</summary>
    void Abandon();
}
