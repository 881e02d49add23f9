using System.Globalization;

namespace Dcp.Server.Targets;

/// <summary>The transactions that have ended on a host, by their numbers.</summary>
/// <param name="Xmin">All transactions with lower numbers have ended.</param>
/// <param name="Xmax">None with this number or a higher one has.</param>
/// <param name="RunningCount">The number of transactions between the two that have not. Standbys report none.</param>
internal readonly record struct TransactionSnapshot(long Xmin, long Xmax, int RunningCount)
{
    /// <summary>The numbers of the running transactions, as far as they fit.</summary>
    internal RunningTransactions RunningIds { get; init; }

    /// <summary>A count that increases whenever a transaction ends that has written.</summary>
    internal long EndedCount => Xmax - RunningCount;

    /// <summary>Parses PostgreSQL's format, <c>10:20:10,14,15</c>. Null if the text is anything else.</summary>
    internal static TransactionSnapshot? Parse(ReadOnlySpan<byte> text)
    {
        var (first, last) = (text.IndexOf((byte)':'), text.LastIndexOf((byte)':'));
        if (first == last || !TryParse(text[..first], out var xmin) || !TryParse(text[(first + 1)..last], out var xmax))
            return null;
        var list = text[(last + 1)..];
        if (list.IsEmpty)
            return new TransactionSnapshot(xmin, xmax, 0);
        RunningTransactions ids = default;
        var running = 0;
        foreach (var id in list.Split((byte)','))
        {
            if (running < RunningTransactions.Capacity && !TryParse(list[id], out ids[running]))
                return null;
            running++;
        }

        return new TransactionSnapshot(xmin, xmax, running) { RunningIds = ids };
    }

    private static bool TryParse(ReadOnlySpan<byte> text, out long number) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out number);
}
