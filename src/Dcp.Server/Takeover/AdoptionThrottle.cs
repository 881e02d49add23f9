using Dcp.Net;

namespace Dcp.Server.Takeover;

/// <summary>
/// Keeps the thread that receives clients from running ahead of the reactors that restore them. A reactor finishes all
/// posted work before it serves its clients again, so a growing backlog would stall them. Only for that thread.
/// </summary>
/// <param name="maxWait">The longest wait for one reactor.</param>
internal sealed class AdoptionThrottle(IReadOnlyList<Reactor> reactors, TimeSpan maxWait)
{
    /// <summary>A client's cost grows with its message. This is about ten clients with 100 statements each.</summary>
    private const int BytesPerReactor = 128 * 1024;

    private long _postedBytes;

    /// <summary>Counts a message whose work was posted, and blocks until the next one may be read.</summary>
    internal void OnPosted(int length)
    {
        _postedBytes += length;
        if (_postedBytes < BytesPerReactor * reactors.Count)
            return;

        _postedBytes = 0;
        foreach (var marker in reactors.Select(PostMarker).ToList())
        {
            // A reactor that is late still needs its marker.
            if (marker.Wait(maxWait))
                marker.Dispose();
        }
    }

    private static ManualResetEventSlim PostMarker(Reactor reactor)
    {
        ManualResetEventSlim marker = new();
        reactor.Post(marker.Set);
        return marker;
    }
}
