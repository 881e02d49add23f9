using Dcp.Server.Config;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>The limited time of a client that waits for a server.</summary>
internal static class QueueLimit
{
    private const string Remedy =
        "Increase the pool size, or give the clients that use the lock their own entry in [databases].";

    /// <summary>Begins the time.</summary>
    internal static void Begin(ClientSession session)
    {
        session.Begin(Activity.Queue);
        if (session.Waiter.Application is null)
            Introduce(session);
        if (session.Waiter.MayHaveShortLimit)
            Watch(session);
    }

    /// <summary>Applies queue_timeout, and sets a timer if a limit ends before the next heartbeat.</summary>
    internal static void Watch(ClientSession session)
    {
        if (session.Settings is not { } settings)
            return;
        var waited = session.Reactor.Elapsed(session.ActiveSince, session.Reactor.Now);
        var (waiter, fatal, mild) = (session.Waiter, TimeLimit.OfQueue(settings).Limit, settings.QueueTimeout);
        waiter.MayHaveShortLimit = IsWithinBeat(fatal) || IsWithinBeat(mild);
        if (mild > TimeSpan.Zero && waited >= mild && !waiter.InLogin)
        {
            waiter.IsOverdue = true;
            session.Signal.Set();
        }

        var left = (mild > waited && (mild < fatal || fatal == TimeSpan.Zero) ? mild : fatal) - waited;
        if (IsWithinBeat(left) && waiter.Timer is not { IsPending: true })
            LookAfter(session, left);
    }

    /// <summary>Tells the pool the client's application, as it was at the login.</summary>
    private static void Introduce(ClientSession session)
    {
        var name = session
            .Identity.Requested.FirstOrDefault(item => StartupParameters.SameName(item.Key, "application_name"))
            .Value
            ?? "";
        // With its port in the name, each connection would count as an application.
        if (
            session.Host.Settings.ApplicationNameAddHost
            && name.LastIndexOf(" - ", StringComparison.Ordinal) is > 0 and var end
        )
            name = name[..end];
        var isBackground = session.Settings?.QualityOfService == QualityOfService.Background;
        session.ServerPool.UnderLock(state => state.Overload.Introduce(session.Waiter, name, isBackground));
    }

    private static bool IsWithinBeat(TimeSpan time) => time > TimeSpan.Zero && time <= SessionSet.BeatTime;

    /// <summary>
    /// Sets the timer. It is not cancelled when the wait ends, but serves the next ones. So a client with many short
    /// waits needs few timers.
    /// </summary>
    private static void LookAfter(ClientSession session, TimeSpan time) =>
        session.Waiter.Timer = session.Reactor.Schedule(time, () =>
        {
            if (session.Activity == Activity.Queue)
                SessionCare.Look(session);
        });

    /// <summary>
    /// Adds the explanation to the error at its end, if there is one: clients that wait for an advisory lock have
    /// filled the pool, which is also logged, or the database refuses dcp's logins.
    /// </summary>
    internal static StopRequest Explain(ClientSession session, StopRequest stop)
    {
        if (session.Pool is not { } pool)
            return stop;
        if (AdvisoryLocks.Describe(pool) is not { } detail)
            return session.ServerPool.LoginFailure is { } failure
                ? stop.Because($"The pooler's last login to the database failed: {failure.Message}")
                : stop;
        session.Host.Log.Warn($"{session.LogName} no server connection became available: {detail}");
        return stop with { Error = ErrorFields.Create("FATAL", stop.Error!.SqlState, stop.Reason, detail, Remedy) };
    }
}
