using Dcp.Net;
using Dcp.Server.Pools;

namespace Dcp.Server.Session;

/// <summary>
/// The pipelines of one reactor. They are reused and share one timer, so that a packet allocates nothing. On that
/// reactor.
/// </summary>
internal sealed class PipelineSet(Reactor reactor)
{
    private readonly List<ReadPipeline> _all = [];
    private readonly Stack<ReadPipeline> _unused = [];
    private ReactorTimer? _timer;
    private long _timerDueAt = long.MaxValue;

    private Action OnTimerCallback => field ??= OnTimer;

    /// <summary>Gives the server a pipeline before the leader's request is sent. Null if no read may follow.</summary>
    internal ReadPipeline? TryOpen(ClientSession leader, ServerConnection server)
    {
        var budget = server.Pool.PipelineBudgets[reactor.Index];
        var roundTrip = server.TargetState?.RoundTrip.Value ?? TimeSpan.Zero;
        if (budget.AddLeader(server.Pool.Size, roundTrip, reactor) is not (> 0 and var maxFollowers))
            return null;

        if (!_unused.TryPop(out var pipeline))
            _all.Add(pipeline = new ReadPipeline(this, reactor));
        pipeline.Open(leader, server, budget, roundTrip, maxFollowers);
        return pipeline;
    }

    internal void OnEnded(ReadPipeline pipeline) => _unused.Push(pipeline);

    /// <summary>Lets <see cref="ReadPipeline.OnTimer"/> run at this timestamp at the latest.</summary>
    internal void WakeAt(long dueAt)
    {
        if (dueAt < _timerDueAt)
            (_timer, _timerDueAt) = (reactor.Reschedule(_timer, dueAt, OnTimerCallback), dueAt);
    }

    private void OnTimer()
    {
        var nextDueAt = long.MaxValue;
        for (var i = 0; i < _all.Count; i++)
        {
            if (_all[i].DueAt <= reactor.Now)
                _all[i].OnTimer();
            nextDueAt = Math.Min(nextDueAt, _all[i].DueAt);
        }

        _timerDueAt = long.MaxValue;
        WakeAt(nextDueAt);
    }
}
