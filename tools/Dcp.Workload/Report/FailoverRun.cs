using Dcp.Workload.Output;
using Dcp.Workload.Results;

namespace Dcp.Workload.Report;

/// <summary>Judges a run with a power cut. Its clients are expected to lose their connections, and to return.</summary>
internal sealed record FailoverRun(RunResult Run, FailoverResult Failover)
{
    public RequestCounts Requests { get; } = RequestCounts.From(Run);

    public LedgerTotals Ledger => Failover.Ledger;

    /// <summary>Clients that were hung or disconnected at the end.</summary>
    public int MissingClients => Run.Losses is { } losses ? losses.Hung + losses.Disconnected : 0;

    /// <summary>
    /// Without a later row, the longest gap is one from before the cut. Requests in flight shorten a real gap a little.
    /// </summary>
    public bool HasResumed => Ledger.GapMs / 1000 >= (Failover.MovedSecond - Failover.CutSecond) / 2;

    /// <summary>The reason why the failover failed; null if it worked.</summary>
    public string? Problem =>
        Run.Partial is not null ? $"the run ended early ({Run.Partial})"
        : Failover.MovedSecond is null ? "no other host took over the virtual IP"
        : Ledger.Lost > 0 ? $"the database lacks {Numbers.CountWithNoun(Ledger.Lost, "acknowledged row")}"
        : Ledger.Duplicated > 0 ? $"the database has {Numbers.CountWithNoun(Ledger.Duplicated, "duplicated row")}"
        : MissingClients > 0 ? $"{Numbers.CountWithNoun(MissingClients, "client")} did not return"
        : !HasResumed ? "the run ended before the writes resumed"
        : Ledger.Unacknowledged > Requests.Unanswered ? "requests that got an error wrote rows"
        : null;

    public static FailoverRun? From(RunResult run) => run.Failover is { } failover ? new(run, failover) : null;

    public static FailoverRun? FindWorst(IEnumerable<FailoverRun> failovers) =>
        failovers.MaxBy(item => (item.Problem is not null, item.Ledger.GapMs));

    public string Describe() =>
        Problem is { } problem
            ? $"The failover failed: {problem}."
            : $"Writes stopped for {Numbers.RoundedLatency(Ledger.GapMs)} after the pooler's host "
                + $"{Failover.Host} lost power{DescribeFencingDelay()}. The slowest client wrote again after "
                + $"{Numbers.RoundedLatency(Ledger.ClientGapMs)}. "
                + "Every client returned, and no acknowledged row was lost.";

    private string DescribeFencingDelay() =>
        Failover.FencingDelaySeconds switch
        {
            null => "",
            0 => ", with no fencing delay",
            { } seconds => $", including a fencing delay of {Numbers.Whole(seconds)} s",
        };
}
