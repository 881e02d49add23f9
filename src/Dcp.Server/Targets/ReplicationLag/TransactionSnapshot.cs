using System.Globalization;
using System.Runtime.CompilerServices;

namespace Dcp.Server.Targets;

/// <summary>The transactions that have ended on a host, by their numbers.</summary>
/// <param name="Xmin">All transactions with lower numbers have ended.</param>
/// <param name="Xmax">No transaction with this or a higher number has ended.</param>
/// <param name="RunningCount">The number of running transactions between Xmin and Xmax. Standbys report none.</param>
internal readonly record struct TransactionSnapshot(long Xmin, long Xmax, int RunningCount)
{
    /// <summary>The numbers of the running transactions, as far as they fit.</summary>
    internal RunningTransactions RunningIds { get; init; }

    /// <summary>A count that increases whenever a writing transaction ends.</summary>
    internal long EndedCount => Xmax - RunningCount;

    /// <summary>Parses PostgreSQL's format, <c>10:20:10,14,15</c>. Null if the text is anything else.</summary>
    internal static TransactionSnapshot? Parse(ReadOnlySpan<byte> text)
    {
        var (firstColon, lastColon) = (text.IndexOf((byte)':'), text.LastIndexOf((byte)':'));
        if (
            firstColon == lastColon
            || !TryParse(text[..firstColon], out var xmin)
            || !TryParse(text[(firstColon + 1)..lastColon], out var xmax)
        )
            return null;
        var runningList = text[(lastColon + 1)..];
        if (runningList.IsEmpty)
            return new TransactionSnapshot(xmin, xmax, 0);
        RunningTransactions ids = default;
        var runningCount = 0;
        foreach (var range in runningList.Split((byte)','))
        {
            if (runningCount < RunningTransactions.Capacity && !TryParse(runningList[range], out ids[runningCount]))
                return null;
            runningCount++;
        }

        return new TransactionSnapshot(xmin, xmax, runningCount) { RunningIds = ids };
    }

    private static bool TryParse(ReadOnlySpan<byte> text, out long number) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out number);
}

/// <summary>
/// The numbers of the running transactions in a <see cref="TransactionSnapshot"/>, followed by zeros. The size is
/// fixed, because a position query must not allocate.
/// </summary>
[InlineArray(Capacity)]
internal struct RunningTransactions : IEquatable<RunningTransactions>
{
    internal const int Capacity = 32;

    private long _first;

    public readonly bool Equals(RunningTransactions other) => ((ReadOnlySpan<long>)this).SequenceEqual(other);

    public override readonly bool Equals(object? obj) => obj is RunningTransactions other && Equals(other);

    public override readonly int GetHashCode() => this[0].GetHashCode();
}
