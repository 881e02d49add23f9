using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Sql;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Diagnostics;

/// <summary>A client that has a server, at one moment. Immutable.</summary>
/// <param name="Pool">The pool of the server.</param>
/// <param name="Since">The beginning of <paramref name="Use"/>, as a timestamp.</param>
/// <param name="Duration">The time since then.</param>
internal sealed record ServerHolder(Pool Pool, long ClientId, ServerUse Use, long Since, TimeSpan Duration)
{
    internal required string Application { get; init; }

    internal required string Address { get; init; }

    /// <summary>The host of the server; null if it is not known.</summary>
    internal required TargetState? Host { get; init; }

    /// <summary>The server's backend PID.</summary>
    internal required int ProcessId { get; init; }

    /// <summary>The reason why the client keeps its server between transactions; empty if it does not.</summary>
    internal required string PinReason { get; init; }

    internal required StateEffects Pins { get; init; }

    /// <summary>The client's last statement that may have left session state.</summary>
    internal required StateCause? StateCause { get; init; }

    /// <summary>The client is idle within a batch, where idle_transaction_timeout does not apply.</summary>
    internal required bool OwesSync { get; init; }

    /// <summary>The client's name for messages, with the ID that KILL_CLIENT needs.</summary>
    internal string Name =>
        Application.Length > 0 ? $"{Application} (client {ClientId})" : $"client {ClientId} from {Address}";

    /// <summary><see cref="Use"/> in the words of the console and the page.</summary>
    internal string UseText =>
        Use switch
        {
            ServerUse.Running => "running",
            ServerUse.IdleInTransaction => "idle in transaction",
            ServerUse.Replicating => "replicating",
            _ => "keeps its server",
        };

    /// <summary>The use in a form that can follow "has been".</summary>
    internal string ActivityText => Use == ServerUse.Pinned ? "idle" : UseText;

    /// <summary>Reads all clients that have a server. Any thread.</summary>
    internal static async Task<IReadOnlyList<ServerHolder>> ReadAllAsync(SessionHost host) =>
        [.. (await host.CollectAsync(From)).OfType<ServerHolder>()];

    /// <summary>A replication client has no tracked parameters, so its name is that of its login.</summary>
    internal static string GetApplication(ClientSession session) =>
        session.Parameters["application_name"]
        ?? session
            .Identity.StartupParameters.FirstOrDefault(item =>
                item.Key.Equals("application_name", StringComparison.OrdinalIgnoreCase)
            )
            .Value
        ?? "";

    /// <summary>Null without a server, or if dcp does not know its use. On the session's reactor.</summary>
    internal static ServerHolder? From(ClientSession session)
    {
        if (
            session.Lease.Server
            is not (({ DedicatedStartupParameters: null } or { IsReplication: true }) and { } server)
        )
            return null;
        var batchIdleSince = OpenBatches.GetIdleSince(server, session.Reactor.Now);
        var use =
            server.IsReplication ? ServerUse.Replicating
            : batchIdleSince is not null ? ServerUse.IdleInTransaction
            : server.Replies.IsBusy ? ServerUse.Running
            : session.Lease.IsInTransaction ? ServerUse.IdleInTransaction
            : session.RetainsServer ? ServerUse.Pinned
            : ServerUse.Running;
        var since = batchIdleSince ?? session.ActivityStartedAt;
        return new ServerHolder(
            server.Pool,
            session.Id,
            use,
            since,
            session.Reactor.Elapsed(since, session.Reactor.Now)
        )
        {
            Application = GetApplication(session),
            Address = AddressFormatter.Format(
                session.Connection.RemoteEndPoint,
                session.Connection.PeerProcessId,
                session.Host.Settings.ListenPort
            ),
            Host = server.TargetState,
            ProcessId = server.ProcessId,
            OwesSync = batchIdleSince is not null,
            Pins = session.StateTracker?.Pins ?? StateEffects.None,
            StateCause = session.StateTracker?.Cause,
            PinReason =
                session.Mode == PoolMode.Session
                    ? "session pooling"
                    : StateKinds.Describe(session.StateTracker?.Pins ?? StateEffects.None),
        };
    }
}

/// <summary>The ways in which a client uses its server.</summary>
internal enum ServerUse
{
    Running,
    IdleInTransaction,

    /// <summary>The client is in no transaction, and keeps the server for its next one.</summary>
    Pinned,
    Replicating,
}
