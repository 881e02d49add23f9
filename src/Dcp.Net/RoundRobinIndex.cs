namespace Dcp.Net;

/// <summary>
/// Returns indexes in turn, for as long as the process runs. It stores the next index instead of a count that could
/// overflow. One thread at a time.
/// </summary>
public struct RoundRobinIndex
{
    private int _next;

    /// <summary>The next of <paramref name="count"/> indexes, from 0.</summary>
    public int Next(int count)
    {
        var index = _next < count ? _next : 0;
        _next = index + 1;
        return index;
    }
}
