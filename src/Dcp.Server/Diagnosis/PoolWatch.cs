using Dcp.Server.Metrics;
using Dcp.Server.Pools;
using Dcp.Server.Sql;

namespace Dcp.Server.Diagnosis;

/// <summary>
/// Follows the symptoms of one pool, and keeps its problems up to date. On the first reactor, except for
/// <see cref="View"/>.
/// </summary>
internal sealed class PoolWatch(Pool pool)
{
    /// <summary>Number of looks in a row that begin or end trouble, so that a short burst does neither.</summary>
    private const int Steady = 3;

    /// <summary>The time that the figures of a finding cover, and the least time between two questions.</summary>
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(5);

    /// <summary>Age at which an answer of the database says nothing about the present.</summary>
    private static readonly TimeSpan s_stale = TimeSpan.FromSeconds(20);

    private readonly PoolTime _time = new(pool.Reactors[0].Clock.TimestampFrequency);
    private PoolLoad _now = PoolLoad.Of(pool);

    /// <summary>The looks of the last period, from the one before the symptoms began; null without symptoms.</summary>
    private Queue<PoolLoad>? _recent;
    private int _troubled;
    private int _calm;
    private long? _examinedAt;
    private ProblemKind? _cause;
    private ProblemKind? _effect;

    /// <summary>The kinds that the log has mentioned since the trouble began, as bits.</summary>
    private int _logged;

    /// <summary>The last answer of the database; null if there is no recent one. Any thread may read.</summary>
    internal DatabaseView? View { get; private set; }

    /// <summary>The last question to the database.</summary>
    internal Task Question { get; private set; } = Task.CompletedTask;

    /// <summary>The pool has had symptoms for a while, and had them at the last look.</summary>
    internal bool IsTroubled => _troubled >= Steady && _calm == 0;

    /// <summary>The pool has a long statement. Only the database knows whether it waits for a lock.</summary>
    internal bool MayBeBlocked { get; private set; }

    internal bool WantsQuestion => Question.IsCompleted && (View is null || IsOlder(View.At, s_period));

    /// <summary>The findings need renewing, although no operator watches them.</summary>
    internal bool IsDue => (IsTroubled || _cause is not null) && (_examinedAt is not { } at || IsOlder(at, s_period));

    /// <summary>The pool gets no servers, which is a problem of its own.</summary>
    private bool IsCutOff =>
        pool.Set.Log.Problems is var problems
        && (
            problems.Has(ProblemKind.Login, pool.Name())
            || problems.Has(ProblemKind.Password, pool.Name())
            || problems.Has(ProblemKind.Hosts, pool.Database.Name)
            || problems.Has(ProblemKind.Database, pool.Database.Name)
        );

    /// <summary>Reads the pool's figures. Called once a second.</summary>
    internal void Look()
    {
        var before = _now;
        _now = PoolLoad.Of(pool);
        if (View is { } view && IsOlder(view.At, s_stale))
            View = null;
        Symptoms second = new(before, _now, _time);
        var isPaused = pool.Database.IsPaused || pool.Set.AllPaused;
        MayBeBlocked = second.HasLongRequest && !isPaused;
        if (second.HasForgottenTransaction || ((second.AreWaiting || second.GivenUp > 0) && !isPaused && !IsCutOff))
        {
            (_troubled, _calm) = (_troubled + 1, 0);
            _recent ??= new([before]);
        }
        else if (_troubled < Steady || ++_calm >= Steady)
        {
            (_troubled, _calm, _recent) = (0, 0, null);
            if (!MayBeBlocked || _cause != ProblemKind.Lock)
                End();
        }

        _recent?.Enqueue(_now);
        while (_recent is { Count: > 2 } && IsOlder(_recent.Peek().At, s_period))
            _recent.Dequeue();
    }

    internal void Ask() => Question = pool.Set.Log.WatchAsync(AskAsync(), $"{pool.Name()} diagnosis");

    /// <summary>Reports the present findings, and ends the others.</summary>
    internal void Examine(ILookup<Pool, Holder> holders)
    {
        if (pool.IsGone || !(IsTroubled || MayBeBlocked))
            return;
        Examination examination = new(pool, new Symptoms(_recent?.Peek() ?? _now, _now, _time), holders, View);
        var (cause, isSteady) = (examination.FindCause(), _troubled >= Steady);
        // The waits of a stall are counted when it ends, and would then look like a pool that is too small.
        if (_now.Waiting > 0 || cause?.Kind is not (ProblemKind.Pool or ProblemKind.Busy))
            Report(ref _cause, isSteady || cause?.Kind == ProblemKind.Lock ? cause : null);
        Report(ref _effect, isSteady ? examination.FindOverload() : null);
        _examinedAt = _now.At;
    }

    /// <summary>Ends the pool's problems.</summary>
    internal void End()
    {
        Report(ref _cause, null);
        Report(ref _effect, null);
        if (_logged != 0)
            pool.Set.Log.Note(Printable.Of($"{pool.Name()}: back to normal"));
        (_logged, _examinedAt) = (0, null);
    }

    private async Task AskAsync() => View = await DatabaseQuestion.AskAsync(pool);

    private bool IsOlder(long at, TimeSpan age) => _time.Span(_now.At - at) >= age;

    private void Report(ref ProblemKind? reported, Finding? finding)
    {
        var log = pool.Set.Log;
        var old = reported;
        reported = finding?.Kind;
        if (finding is not null)
        {
            var (text, advice) = (Printable.Of($"{pool.Name()}: {finding.Text}"), Printable.Of(finding.Advice));
            log.Problems.Add(finding.Kind, pool.Name(), text, old == reported ? 0 : 1, advice);

            // A pool on the edge between two causes must not fill the log.
            var bit = 1 << (int)finding.Kind;
            if ((_logged & bit) == 0)
                log.Warn($"{text} {advice}");
            _logged |= bit;
        }

        if (old is { } kind && kind != reported)
            log.Problems.End(kind, pool.Name());
    }
}
