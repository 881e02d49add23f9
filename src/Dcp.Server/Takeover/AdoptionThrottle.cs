using Dcp.Net;

namespace Dcp.Server.Takeover;

/// <summary>
/// Keeps the thread that receives clients from running ahead of the reactors that restore them. A reactor finishes all
/// posted work before it serves its clients again, so a growing backlog would stall them. One thread.
/// </summary>
internal sealed class AdoptionThrottle(IReadOnlyList<Reactor> reactors)
{
    /// <summary>A client's cost grows with its message. This is about ten clients with 100 statements each.</summary>
    private const int BytesPerReactor = 128 * 1024;

    private long _postedBytes;

    /// <summary>Counts a message whose work was posted. Completes when the next one may be read.</summary>
    internal Task OnPostedAsync(int length)
    {
        _postedBytes += length;
        if (_postedBytes < BytesPerReactor * reactors.Count)
            return Task.CompletedTask;

        _postedBytes = 0;
        return Task.WhenAll(reactors.Select(WaitForPostedWorkAsync));
    }

    private static Task WaitForPostedWorkAsync(Reactor reactor)
    {
        TaskCompletionSource completion = new();
        reactor.Post(completion.SetResult);
        return completion.Task;
    }
}
