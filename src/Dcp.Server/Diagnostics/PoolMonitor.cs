using Dcp.Server.Pools;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Diagnostics;

/// <summary>
/// Tracks the symptoms of one pool, and keeps its problems up to date. On the first reactor, except for
/// <see cref="Activity"/>.
/// </summary>
internal sealed class PoolMonitor(Pool pool)
{
    /// <summary>Number of samples in a row that begin or end trouble, so that a short burst does neither.</summary>
    private const int DebounceSamples = 3;

    /// <summary>The time that the stats of a finding cover, and the minimum time between two probes.</summary>
    private static readonly TimeSpan s_analysisPeriod = TimeSpan.FromSeconds(5);

    /// <summary>Age at which an activity snapshot is discarded as stale.</summary>
    private static readonly TimeSpan s_maxActivityAge = TimeSpan.FromSeconds(20);

    /// <summary>A burst or one client's lock causes shorter waits in a healthy service.</summary>
    private static readonly TimeSpan s_criticalWait = TimeSpan.FromSeconds(10);

    private readonly PoolTime _time = new(pool.Reactors[0].Clock.TimestampFrequency);
    private PoolLoad _load = PoolLoad.From(pool);

    /// <summary>
    /// The samples of the last period, from the one before the symptoms began; null without symptoms.
    /// </summary>
    private Queue<PoolLoad>? _recentSamples;
    private int _troubledSampleCount;
    private int _healthySampleCount;

    /// <summary>The time since which clients have queued. Single samples without a queue do not end it.</summary>
    private long? _queueingSince;
    private long? _analyzedAt;
    private ProblemKind? _causeKind;
    private ProblemKind? _overloadKind;

    /// <summary>The kinds that the log has mentioned since the trouble began, as bits.</summary>
    private long _loggedKindMask;

    /// <summary>The last activity snapshot; null if there is no recent one. Any thread may read.</summary>
    internal ActivitySnapshot? Activity { get; private set; }

    /// <summary>The last probe of the database.</summary>
    internal Task ProbeTask { get; private set; } = Task.CompletedTask;

    /// <summary>The pool has had symptoms for a while, and had them in the last sample.</summary>
    internal bool IsTroubled => _troubledSampleCount >= DebounceSamples && _healthySampleCount == 0;

    /// <summary>The pool has a long statement. Only the database knows whether it waits for a lock.</summary>
    internal bool MayBeBlocked { get; private set; }

    /// <summary>Clients wait for a server, and no statement has finished since the last sample.</summary>
    internal bool IsUnanswered { get; private set; }

    internal bool NeedsProbe =>
        ProbeTask.IsCompleted && (Activity is null || IsOlderThan(Activity.Timestamp, s_analysisPeriod));

    /// <summary>The findings need renewing, although no operator watches them.</summary>
    internal bool IsAnalysisDue =>
        (IsTroubled || _causeKind is not null) && (_analyzedAt is not { } at || IsOlderThan(at, s_analysisPeriod));

    private Symptoms RecentSymptoms => new(_recentSamples?.Peek() ?? _load, _load, _time);

    /// <summary>The pool cannot open servers, which is reported as a separate problem.</summary>
    private bool CannotOpenServers =>
        pool.PoolSet.Log.Problems is var problems
        && (
            problems.IsActive(ProblemKind.Login, pool.GetName())
            || problems.IsActive(ProblemKind.Password, pool.GetName(), Severity.Critical)
            || problems.IsActive(ProblemKind.Hosts, pool.Database.Name)
            || problems.IsActive(ProblemKind.Database, pool.Database.Name)
        );

    /// <summary>Reads the pool's stats. Called once a second.</summary>
    internal void Sample()
    {
        var previousLoad = _load;
        _load = PoolLoad.From(pool);
        if (Activity is { } activity && IsOlderThan(activity.Timestamp, s_maxActivityAge))
            Activity = null;
        Symptoms symptoms = new(previousLoad, _load, _time);
        var isPaused = pool.Constraints.IsPaused;
        IsUnanswered = symptoms.HasLongWait && _load.QueryTime == previousLoad.QueryTime && !isPaused;
        var hasQueue = (symptoms.HasWaitingClients || _load.WaitingCount + previousLoad.WaitingCount > 0) && !isPaused;
        _queueingSince = hasQueue ? _queueingSince ?? _load.Timestamp : null;
        MayBeBlocked = symptoms.HasLongRequest && !isPaused;
        if (
            symptoms.HasLongIdleTransaction
            || ((symptoms.HasWaitingClients || symptoms.AbandonedCount > 0) && !isPaused && !CannotOpenServers)
        )
        {
            (_troubledSampleCount, _healthySampleCount) = (_troubledSampleCount + 1, 0);
            _recentSamples ??= new([previousLoad]);
        }
        else if (_troubledSampleCount < DebounceSamples || ++_healthySampleCount >= DebounceSamples)
        {
            (_troubledSampleCount, _healthySampleCount, _recentSamples) = (0, 0, null);
            if (!MayBeBlocked || _causeKind != ProblemKind.Lock)
                ResolveProblems();
        }

        _recentSamples?.Enqueue(_load);
        while (_recentSamples is { Count: > 2 } && IsOlderThan(_recentSamples.Peek().Timestamp, s_analysisPeriod))
            _recentSamples.Dequeue();
    }

    internal void StartProbe() => ProbeTask = pool.PoolSet.Log.WatchAsync(ProbeAsync(), $"{pool.GetName()} diagnosis");

    /// <summary>Reports the present findings, and ends the others.</summary>
    internal void Analyze(ILookup<Pool, ServerHolder> holders, ILookup<Pool, PoolDemand> demand, HostProber prober)
    {
        if (pool.IsRemoved || !(IsTroubled || MayBeBlocked))
            return;
        SlowPoolAnalyzer analyzer = new(pool, RecentSymptoms, holders, demand[pool], Activity);
        var (cause, isPersistent) = (analyzer.FindCause(), _troubledSampleCount >= DebounceSamples);
        // A frozen database looks like a full pool until its probe has timed out.
        if (cause?.Kind is ProblemKind.Pool && prober.IsProbing(pool.Database))
            return;

        // The waits of a stall are counted when it ends, and would then look like a pool that is too small.
        if (_load.WaitingCount > 0 || cause?.Kind is not (ProblemKind.Pool or ProblemKind.Busy))
            Report(ref _causeKind, isPersistent || cause?.Kind == ProblemKind.Lock ? cause : null);
        Report(ref _overloadKind, isPersistent ? analyzer.FindOverload() : null);
        _analyzedAt = _load.Timestamp;
    }

    /// <summary>Ends the pool's problems.</summary>
    internal void ResolveProblems()
    {
        Report(ref _causeKind, null);
        Report(ref _overloadKind, null);
        if (_loggedKindMask != 0)
            pool.PoolSet.Log.Note(Printable.Sanitize($"{pool.GetName()}: back to normal"));
        (_loggedKindMask, _analyzedAt) = (0, null);
    }

    private async Task ProbeAsync() => Activity = await ActivityProbe.RunAsync(pool);

    private bool IsOlderThan(long timestamp, TimeSpan age) => _time.ToTimeSpan(_load.Timestamp - timestamp) >= age;

    /// <summary>A client has waited long, or clients have queued for as long while their requests fail.</summary>
    private bool IsOutage(Finding finding) =>
        _time.ToTimeSpan(_load.MaxWait) >= s_criticalWait
        || (
            _queueingSince is { } since
            && IsOlderThan(since, s_criticalWait)
            && (RecentSymptoms.HasFewSuccesses || (finding.Kind == ProblemKind.Lock && RecentSymptoms.ErrorCount > 0))
        );

    private void Report(ref ProblemKind? reportedKind, Finding? finding)
    {
        var log = pool.PoolSet.Log;
        var previousKind = reportedKind;
        reportedKind = finding?.Kind;
        if (finding is not null)
        {
            var problem = finding.ToProblem(pool.GetName(), IsOutage(finding));
            log.Problems.Set(problem);

            // A pool on the edge between two causes must not fill the log.
            var bit = 1L << (int)finding.Kind;
            if ((_loggedKindMask & bit) == 0)
                log.Warn(problem.Text);
            _loggedKindMask |= bit;
        }

        if (previousKind is { } kind && kind != reportedKind)
            log.Problems.Resolve(kind, pool.GetName());
    }
}
