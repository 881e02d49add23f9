using Dcp.Server.Config;
using Dcp.Server.Metrics;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Sql;
using Dcp.Server.Targets;

namespace Dcp.Server.Diagnosis;

/// <summary>A client that has a server, at one moment. Immutable.</summary>
/// <param name="Pool">The pool of the server.</param>
/// <param name="Since">The beginning of <paramref name="Use"/>, as a timestamp.</param>
/// <param name="For">The time since then.</param>
internal sealed record Holder(Pool Pool, long Id, ServerUse Use, long Since, TimeSpan For)
{
    internal required string Application { get; init; }

    internal required string Address { get; init; }

    /// <summary>The host of the server; null if it is not known.</summary>
    internal required Member? Host { get; init; }

    /// <summary>The server's process in the database.</summary>
    internal required int Process { get; init; }

    /// <summary>The reason why the client keeps its server between transactions; empty if it does not.</summary>
    internal required string Pins { get; init; }

    /// <summary>The client in a sentence, with the number that KILL_CLIENT needs.</summary>
    internal string Name => Application.Length > 0 ? $"{Application} (client {Id})" : $"client {Id} from {Address}";

    /// <summary><see cref="Use"/> in the words of the console and the page.</summary>
    internal string State =>
        Use switch
        {
            ServerUse.Running => "running",
            ServerUse.IdleInTransaction => "idle in transaction",
            _ => "keeps its server",
        };

    /// <summary>Reads all clients that have a server. Any thread.</summary>
    internal static async Task<IReadOnlyList<Holder>> ReadAllAsync(SessionHost host) =>
        [.. (await host.CollectAsync(Of)).OfType<Holder>()];

    /// <summary>Null without a server, and for replication, which never ends. On the session's reactor.</summary>
    internal static Holder? Of(ClientSession session)
    {
        if (session.Lease.Server is not { Startup: null } server)
            return null;
        var use =
            server.Replies.IsBusy ? ServerUse.Running
            : session.Lease.IsInTransaction ? ServerUse.IdleInTransaction
            : session.KeepsServer ? ServerUse.Kept
            : ServerUse.Running;
        var since = session.ActiveSince;
        return new Holder(server.Pool, session.Id, use, since, session.Reactor.Elapsed(since, session.Reactor.Now))
        {
            Application = session.Parameters["application_name"] ?? "",
            Address = Addresses.Text(
                session.Connection.RemoteEndPoint,
                session.Connection.PeerProcessId,
                session.Host.Settings.ListenPort
            ),
            Host = server.Member,
            Process = server.ProcessId,
            Pins =
                session.Mode == PoolMode.Session
                    ? "session pooling"
                    : StateRefusal.Words(session.FollowedState?.Pins ?? StateEffects.None),
        };
    }
}

/// <summary>The things that a client does with its server.</summary>
internal enum ServerUse
{
    Running,
    IdleInTransaction,

    /// <summary>The client is in no transaction, and keeps the server for its next one.</summary>
    Kept,
}
