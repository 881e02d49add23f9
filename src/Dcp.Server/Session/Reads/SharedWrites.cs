using Dcp.Server.Metrics;

namespace Dcp.Server.Session;

/// <summary>
/// Time of the last write of clients that share a name (<c>SET dcp.session = 'user-42'</c>), so that each sees the
/// writes of the others. Two names may share an entry: their clients then use the primary a little longer. Any thread.
/// </summary>
internal sealed class SharedWrites
{
    private const int Places = 1 << 14;

    private readonly long[] _wroteAt = new long[Places];
    private readonly int[] _writers = new int[Places];

    internal static int PlaceOf(string name)
    {
        var hash = 2166136261u;
        foreach (var letter in name)
            hash = (hash ^ letter) * 16777619;
        return (int)(hash % Places);
    }

    /// <summary>Null while a client may be writing.</summary>
    internal long? LastOf(int place) =>
        Volatile.Read(ref _writers[place]) > 0 ? null : Volatile.Read(ref _wroteAt[place]);

    internal void Begin(int place) => Interlocked.Increment(ref _writers[place]);

    internal void End(int place, long at)
    {
        Highest.Raise(ref _wroteAt[place], at);
        Interlocked.Decrement(ref _writers[place]);
    }
}
