using System.Text.Json;
using Dcp.Server.Diagnostics;
using Dcp.Server.Session;
using Dcp.Server.Telemetry;
using Microsoft.AspNetCore.Http;

namespace Dcp.Server.Web.Dashboard;

/// <summary>
/// The clients of one pool: first those that have a server, the longest time first, then those that wait. Any thread.
/// </summary>
internal sealed class PoolClients(SessionHost host, PoolDiagnostics diagnostics)
{
    /// <summary>Maximum number of clients listed in a response. The total includes the others.</summary>
    private const int MaxClients = 200;

    /// <summary><c>GET /api/clients?database=NAME&amp;user=NAME</c>.</summary>
    internal async Task HandleAsync(HttpContext context)
    {
        var query = context.Request.Query;
        var (database, user) = ($"{query["database"]}", $"{query["user"]}");
        var all = await host.CollectAsync(session =>
            session.Pool is { } pool && pool.Database.Name == database && pool.User.Name == user
                ? PoolClient.From(session, diagnostics)
                : null
        );
        PoolClient[] clients = [.. all.OfType<PoolClient>()];
        await HttpReply.WriteObjectAsync(context, json => Write(json, clients));
    }

    private static void Write(Utf8JsonWriter json, PoolClient[] clients)
    {
        json.WriteNumber("total", clients.Length);
        var shownClients = clients
            .OrderBy(client => client.State)
            .ThenBy(client => client.BlockerProcessId is not null)
            .ThenByDescending(client => client.StateAgeMs)
            .Take(MaxClients);
        json.WriteObjects("clients", shownClients, (json, client) => client.Write(json));
    }

    private enum State
    {
        Active,
        Waiting,
        Idle,
    }

    private sealed record PoolClient(
        long Id,
        State State,
        double StateAgeMs,
        double ConnectionAgeMs,
        string Address,
        string Application,
        int? ServerProcessId,
        bool InTransaction
    )
    {
        private ServerHolder? Holder { get; init; }

        private ActivitySnapshot? Activity { get; init; }

        private Backend? Backend => Holder is null ? null : Activity?.FindBackend(Holder);

        /// <summary>The process whose lock the client waits for, if dcp has asked the database.</summary>
        internal int? BlockerProcessId => Backend is { } backend ? Activity!.FindRootBlocker(backend) : null;

        /// <summary>Reads a client. On the session's reactor.</summary>
        internal static PoolClient From(ClientSession session, PoolDiagnostics diagnostics)
        {
            var (reactor, now) = (session.Reactor, session.Reactor.Now);
            var server = session.Lease.Server;
            var state =
                server is not null ? State.Active
                : session.State == ClientState.Waiting ? State.Waiting
                : State.Idle;
            var since = state switch
            {
                State.Active => session.Lease.StartedAt,
                State.Waiting => session.Waiter.WaitingSince,
                _ => Math.Max(session.RequestedAt, session.ConnectedAt),
            };
            return new PoolClient(
                session.Id,
                state,
                reactor.Elapsed(since, now).TotalMilliseconds,
                reactor.Elapsed(session.ConnectedAt, now).TotalMilliseconds,
                AddressFormatter.Format(
                    session.Connection.RemoteEndPoint,
                    session.Connection.PeerProcessId,
                    session.Host.Settings.ListenPort
                ),
                session.Parameters["application_name"] ?? "",
                server?.ProcessId,
                session.Lease.IsInTransaction
            )
            {
                Holder = ServerHolder.From(session),
                Activity = server is null ? null : diagnostics.GetActivity(server.Pool),
            };
        }

        internal void Write(Utf8JsonWriter json)
        {
            json.WriteNumber("id", Id);
            json.WriteString(
                "state",
                State switch
                {
                    State.Active => "active",
                    State.Waiting => "waiting",
                    _ => "idle",
                }
            );
            json.WriteBoolean("transaction", InTransaction);
            json.WriteNumber("sinceMs", Math.Round(Math.Max(0, StateAgeMs)));
            json.WriteNumber("connectedMs", Math.Round(Math.Max(0, ConnectionAgeMs)));
            json.WriteString("address", Address);
            json.WriteString("application", Application);
            if (ServerProcessId is { } processId)
                json.WriteNumber("server", processId);
            if (Holder is null)
                return;
            json.WriteString("activity", Holder.UseText);
            json.WriteNumber("activityMs", Math.Round(Math.Max(0, Holder.Duration.TotalMilliseconds)));
            json.WriteString("pinned", Holder.PinReason);
            json.WriteString("statement", Backend?.Statement);
            if (BlockerProcessId is { } blockerProcessId)
                json.WriteNumber("blockedBy", blockerProcessId);
        }
    }
}
