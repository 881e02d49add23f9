namespace Dcp.Workload.Results;

/// <summary>A power cut during a run, on the host that held the virtual IP address (VIP).</summary>
/// <param name="CutSecond">Seconds since the run's start.</param>
/// <param name="MovedSecond">The time when another host had the VIP; null if none did before the run ended.</param>
/// <param name="FencingDelaySeconds">The configured wait before this host is fenced; null in older files.</param>
public sealed record FailoverResult(
    string Host,
    double CutSecond,
    LedgerTotals Ledger,
    double? MovedSecond = null,
    double? FencingDelaySeconds = null
);

/// <summary>The database's side of a run of the ledger workload.</summary>
/// <param name="Lost">Acknowledged writes that have no row.</param>
/// <param name="Unacknowledged">Writes that committed although their client never learned it.</param>
/// <param name="GapMs">The longest time between any two writes.</param>
/// <param name="ClientGapMs">The longest time between two writes of one client.</param>
public sealed record LedgerTotals(
    long Rows,
    long Lost,
    long Duplicated,
    long Unacknowledged,
    double GapMs,
    double ClientGapMs
);
