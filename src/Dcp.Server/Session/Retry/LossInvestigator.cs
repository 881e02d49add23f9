using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Dcp.Client;
using Dcp.Server.Pools;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>The reason why a server was lost, as far as it decides whether its work may run again.</summary>
internal enum LossCause : byte
{
    /// <summary>The host was shut down, has become silent, or was replaced. No statement has caused that.</summary>
    HostStopped,

    /// <summary>The connection broke, and no statement has crashed the host.</summary>
    Network,

    /// <summary>The host may have crashed. Any statement that was running may be the reason.</summary>
    Crash,

    /// <summary>The database has ended this session on purpose: pg_terminate_backend, or one of its timeouts.</summary>
    Terminated,
}

/// <summary>
/// Finds the <see cref="LossCause"/> of a server. PostgreSQL sends the same error for a shutdown as for
/// pg_terminate_backend, so dcp asks the host whether it accepts connections, as pg_isready does. A crash looks like a
/// broken connection, and takes a <see cref="CrashCheck"/>. Each host has one instance, whose evidence its servers
/// share. Any thread.
/// </summary>
internal sealed class LossInvestigator
{
    private static readonly TimeLimit s_probeTimeout = TimeLimit.PlusRoundTrips(TimeSpan.FromSeconds(2));

    /// <summary>The time within which the servers of a failing host are lost.</summary>
    private static readonly TimeSpan s_evidenceLifetime = TimeSpan.FromSeconds(5);

    private static readonly ConditionalWeakTable<TargetState, LossInvestigator> s_investigatorsByHost = [];

    /// <summary>The last times at which the host rejected a probe, and was known to shut down.</summary>
    private long _downAt = long.MinValue;
    private long _shutdownAt = long.MinValue;

    /// <summary>On the server's reactor. Takes at most a probe's time.</summary>
    /// <param name="wasRunning">One of the client's statements was running.</param>
    internal static Task<LossCause> FindCauseAsync(ServerConnection server, bool wasRunning)
    {
        var investigator = server.TargetState is { } host ? s_investigatorsByHost.GetOrCreateValue(host) : new();
        return server.FinalMessage is { } message
            ? investigator.InvestigateMessageAsync(server, message)
            : investigator.InvestigateSilentLossAsync(server, wasRunning);
    }

    private async Task<LossCause> InvestigateMessageAsync(ServerConnection server, ErrorFields message)
    {
        // The leader of a parallel query gets this too, after its worker has crashed.
        if (message.SqlState == SqlState.CrashShutdown)
            return LossCause.Crash;
        if (message.SqlState != SqlState.AdminShutdown)
            return LossCause.Terminated;

        // An overloaded host may not answer, and overload is a common reason to terminate queries.
        if (message.IsFatal && !server.Dialect.DrainsNodes && !await IsHostDownAsync(server))
            return LossCause.Terminated;
        Volatile.Write(ref _shutdownAt, server.Reactor.Now);
        return LossCause.HostStopped;
    }

    private async Task<LossCause> InvestigateSilentLossAsync(ServerConnection server, bool wasRunning)
    {
        if (server.AbortReason is { } reason)
            return reason == CloseReason.UnexpectedResponse ? LossCause.Terminated : LossCause.HostStopped;
        if (server.Connection!.Error == SocketError.TimedOut)
            return LossCause.HostStopped;

        if (!server.Dialect.ReportsTermination && !await IsHostDownAsync(server))
            return LossCause.Terminated;
        if (server.Dialect.HasActivityViews && (!wasRunning || await CrashCheck.HasSurvivedAsync(server)))
            return LossCause.Network;

        // A process that is interrupted while it sends has no final message.
        return IsEvidenceFresh(server, Volatile.Read(ref _shutdownAt)) ? LossCause.HostStopped : LossCause.Crash;
    }

    private static bool IsEvidenceFresh(ServerConnection server, long evidenceAt) =>
        evidenceAt > server.ConnectedAt && server.Reactor.Elapsed(evidenceAt, server.Reactor.Now) < s_evidenceLifetime;

    /// <summary>False if the host does not answer in time.</summary>
    private async Task<bool> IsHostDownAsync(ServerConnection server)
    {
        if (IsEvidenceFresh(server, Volatile.Read(ref _downAt)))
            return true;
        var pool = server.Pool;
        var login = DatabaseLogin.For(pool.Database.Config, pool.PoolSet.Registry.ServerTls, pool.Credentials);
        var roundTrip = pool.PoolSet.RoundTrips.Get(server.EndPoint!);
        ConnectRequest request = new(
            server.Reactor,
            server.Target!,
            server.EndPoint!,
            roundTrip,
            login,
            s_probeTimeout
        );
        if (await DatabaseConnection.PingAsync(request) is not { } failure || !ShowsHostDown(failure, request))
            return false;
        Volatile.Write(ref _downAt, server.Reactor.Now);
        return true;
    }

    private static bool ShowsHostDown(ConnectFailure failure, ConnectRequest request) =>
        failure switch
        {
            // A Unix socket disappears with its server.
            { ConnectError: { } error } => request.Target.IsUnix
                || error == ConnectError.Describe(SocketError.ConnectionRefused, request.EndPoint),
            // Any other error comes from a host that is up.
            { LoginFailure.ServerError: { } error } => error.SqlState
                is SqlState.CannotConnectNow
                    or SqlState.AdminShutdown
                    or SqlState.CrashShutdown,
            _ => failure.Reason == CloseReason.NoSslResponse || failure.Reason == CloseReason.ClosedDuringLogin,
        };
}
