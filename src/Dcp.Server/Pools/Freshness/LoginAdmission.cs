using Dcp.Net;
using Dcp.Server.Targets;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Pools;

/// <summary>
/// Keeps new clients out of a pool whose role the database has locked. Its open servers would still serve them. Only a
/// refusal counts: a full or frozen database admits them. Any thread.
/// </summary>
internal sealed class LoginAdmission(Pool pool)
{
    /// <summary>A new client that has no answer by then is admitted. libpq waits for at least 2 s.</summary>
    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(1.5);

    private static readonly TimeSpan s_minTrialInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private Task<CheckResult?>? _running;
    private long _admitsUntil;
    private Refusal? _refusal;

    /// <summary>Records that the database has not refused a login of the pool.</summary>
    internal void Extend(Reactor reactor)
    {
        var ttl = pool.PoolSet.Registry.Settings.AuthPassthroughTtl;
        var duration = reactor.ToClockTicks(ttl > s_minTrialInterval ? ttl : s_minTrialInterval);
        lock (_gate)
            (_admitsUntil, _refusal) = (reactor.Clock.GetTimestamp() + duration, null);
    }

    /// <summary>Lets the next client cause a trial login.</summary>
    internal void Expire() => Volatile.Write(ref _admitsUntil, 0);

    /// <summary>Returns the database's refusal, or null. On the client's reactor.</summary>
    internal ValueTask<CheckResult?> AdmitAsync(Reactor reactor)
    {
        if (!NeedsTrial(reactor.Now))
            return default;

        TaskCompletionSource<CheckResult?> answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
        var secret = pool.Credentials.Secret;
        lock (_gate)
        {
            if (_refusal is { } refusal && reactor.Now < refusal.Until && refusal.Secret.Equals(secret))
                return new(refusal.Result);
            if (_running is not null)
                return new(_running);
            _running = answer.Task;
        }

        _ = pool.PoolSet.Log.WatchAsync(VerifyAsync(reactor, answer), pool.Database.Name);
        return new(answer.Task);
    }

    /// <summary>
    /// Without parameters, the client waits for a server anyway. Pass-through has its own verification, and a token
    /// that cannot be fetched is no refusal.
    /// </summary>
    private bool NeedsTrial(long now) =>
        now >= Volatile.Read(ref _admitsUntil)
        && pool is { Settings.RestoresLikePgBouncer: false, Constraints.IsPaused: false, LoginParameters.Count: > 0 }
        && !pool.Database.Config.PasswordSource.IsSet
        && pool.PoolSet.VerifiedPasswords.Find(LoginName.Of(pool)) is null;

    private async Task VerifyAsync(Reactor reactor, TaskCompletionSource<CheckResult?> answer)
    {
        var timer = reactor.Schedule(s_maxWait, () => answer.TrySetResult(null));
        CheckResult? refusal = null;
        try
        {
            refusal = await FindRefusalAsync(reactor);
        }
        finally
        {
            timer.Cancel();
            lock (_gate)
                _running = null;
            answer.TrySetResult(refusal);
        }
    }

    private async Task<CheckResult?> FindRefusalAsync(Reactor reactor)
    {
        var secret = pool.Credentials.Secret;
        if (await AskHostsAsync(reactor) is not { } failure)
        {
            Extend(reactor);
            return null;
        }

        lock (_gate)
        {
            var pause = GetNextPause(_refusal?.Pause ?? TimeSpan.Zero);
            _refusal = new(failure, secret, pause, reactor.Clock.GetTimestamp() + reactor.ToClockTicks(pause));
        }

        return failure;
    }

    /// <summary>Failed logins can lock an account, so trials slow down to the pace of the pool's own.</summary>
    private TimeSpan GetNextPause(TimeSpan last) =>
        new(Math.Max(s_minTrialInterval.Ticks, Math.Min(last.Ticks * 2, pool.Settings.ServerLoginRetry.Ticks)));

    /// <summary>
    /// Without a server, the pool's next login could use any host, so all have to refuse. One host's refusal would keep
    /// out the clients for which the pool logs in elsewhere.
    /// </summary>
    private async Task<CheckResult?> AskHostsAsync(Reactor reactor)
    {
        var hosts = SideConnection.ChooseHost(pool).Host is { } usedHost
            ? [usedHost]
            : pool.Database.Targets?.States.Where(target => target.IsAvailable) ?? [];
        CheckResult? refusal = null;
        foreach (var host in hosts)
        {
            if (
                await TrialLogin.RunAsync(pool, reactor, host) is not { } failure
                || !SqlState.IsLoginRefusal(failure.SqlState)
            )
                return null;
            refusal ??= failure;
        }

        return refusal;
    }

    /// <summary>The answer to further clients until a time (timestamp), unless the pool gets another secret.</summary>
    private sealed record Refusal(CheckResult Result, UserSecret Secret, TimeSpan Pause, long Until);
}
