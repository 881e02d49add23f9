namespace Dcp.Server.Targets;

/// <summary>
/// Finds out whether a standby has all commits of a <see cref="Mark"/> although it has not reached its position. The
/// end of the primary's log stays in its memory while it only has rollbacks and the rows of open transactions.
/// </summary>
/// <remarks>
/// The probe lists the transactions that had not ended at an earlier mark, up to the last one that had at this mark. It
/// asks the primary which of them have committed. A standby has the mark's commits if it has those of the earlier mark
/// and gives the same answer. An asynchronous commit that it has not received makes the answers differ.
/// </remarks>
internal sealed class CommitProbe(Mark earlier, Mark mark)
{
    /// <summary>Limit of transactions to ask for, including subtransactions.</summary>
    private const int MaxTransactions = 2000;

    internal Mark Earlier => earlier;

    internal Mark Mark => mark;

    /// <summary>The column to add to a position query, for <see cref="LogPosition.Commits"/>.</summary>
    internal string Column { get; } = ColumnOf(earlier.Snapshot, mark.Snapshot);

    /// <summary>The primary's answer; null until it has arrived.</summary>
    internal long? Commits { get; set; }

    /// <summary>The transactions between the two marks can be listed.</summary>
    internal static bool IsPossible(in Mark earlier, in Mark mark) =>
        earlier.Epoch == mark.Epoch
        && earlier.Snapshot.Running <= RunningTransactions.Capacity
        && mark.Snapshot.Next - earlier.Snapshot.Next <= MaxTransactions;

    /// <summary>A standby that has passed the probe has all commits of this mark.</summary>
    internal bool Covers(in Mark other) => other.Epoch == mark.Epoch && other.Snapshot.Ended <= mark.Snapshot.Ended;

    private static string ColumnOf(Snapshot earlier, Snapshot snapshot)
    {
        var running = earlier.RunningIds;

        // txid_status fails for a number that a standby has not seen yet.
        return "(SELECT pg_catalog.hashtextextended(pg_catalog.concat(pg_catalog.array_agg(x ORDER BY x)),0) FROM ("
            + $"SELECT pg_catalog.generate_series({earlier.Next}::int8,{snapshot.Next - 1}::int8) UNION ALL "
            + $"SELECT pg_catalog.unnest('{{{string.Join(',', running[..earlier.Running].ToArray())}}}'::int8[])) t(x) "
            + "WHERE CASE WHEN x<pg_catalog.txid_snapshot_xmax(pg_catalog.txid_current_snapshot()) "
            + "THEN pg_catalog.txid_status(x)='committed' END)";
    }
}
