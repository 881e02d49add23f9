using System.Globalization;

namespace Dcp.Server.Targets;

/// <summary>The transactions that have ended on a host, by their numbers.</summary>
/// <param name="Oldest">All transactions with lower numbers have ended.</param>
/// <param name="Next">None with this number or a higher one has.</param>
/// <param name="Running">The number of transactions between the two that have not. Standbys report none.</param>
internal readonly record struct Snapshot(long Oldest, long Next, int Running)
{
    /// <summary>The numbers of the running transactions, as far as they fit.</summary>
    internal RunningTransactions RunningIds { get; init; }

    /// <summary>A count that increases whenever a transaction ends that has written.</summary>
    internal long Ended => Next - Running;

    /// <summary>Parses PostgreSQL's format, <c>10:20:10,14,15</c>. Null if the text is anything else.</summary>
    internal static Snapshot? Parse(ReadOnlySpan<byte> text)
    {
        var (first, last) = (text.IndexOf((byte)':'), text.LastIndexOf((byte)':'));
        if (
            first == last
            || !TryParse(text[..first], out var oldest)
            || !TryParse(text[(first + 1)..last], out var next)
        )
            return null;
        var list = text[(last + 1)..];
        if (list.IsEmpty)
            return new Snapshot(oldest, next, 0);
        RunningTransactions ids = default;
        var running = 0;
        foreach (var id in list.Split((byte)','))
        {
            if (running < RunningTransactions.Capacity && !TryParse(list[id], out ids[running]))
                return null;
            running++;
        }

        return new Snapshot(oldest, next, running) { RunningIds = ids };
    }

    private static bool TryParse(ReadOnlySpan<byte> text, out long number) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out number);
}
