using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Statements;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The clients that a request is about to end or cancel by their process ids (pg_terminate_backend, pg_cancel_backend).
/// The database knows a client only by its server, so dcp puts the server's process id in the request, and no other
/// client gets that server until the request is answered. A client without a server is given one for this time: the
/// database decides who may end whom, and if it ends that server, dcp ends the client.
/// </summary>
internal sealed class NamedClients : IAsyncDisposable
{
    /// <summary>Time to wait for a free server. The client that asks may have the only one.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(2);

    /// <summary>Limit of checks of a server that is being cleaned, and the pause between them.</summary>
    private const int MostLooks = 200;
    private static readonly TimeSpan s_look = TimeSpan.FromMilliseconds(5);

    /// <summary>Limit of statements that are remembered for one client.</summary>
    private const int MostPrepared = 100;

    private readonly ClientSession _session;
    private readonly List<(ClientSession Client, ServerConnection Server, bool IsLent)> _held = [];
    private bool _forgetsUnnamed;

    private NamedClients(ClientSession session) => _session = session;

    /// <summary>The request in front may name clients.</summary>
    /// <param name="prepared">Names of the client's statements that name clients; null if there are none.</param>
    /// <param name="body">Empty if it has not arrived whole.</param>
    internal static bool Wants(
        ServerConnection server,
        FrontendCode type,
        ReadOnlySpan<byte> body,
        bool signals,
        ref HashSet<byte[]>? prepared
    )
    {
        if (type == FrontendCode.Bind)
            return prepared is not null
                && StatementHead.TryRead(type, body, out var bound)
                && prepared.GetAlternateLookup<ReadOnlySpan<byte>>().Contains(bound.Name);
        if (type is not (FrontendCode.Query or FrontendCode.Parse))
            return false;
        var names = signals && server.Dialect.CanSignalBackends;
        if (type == FrontendCode.Parse && (names || prepared is not null))
            Remember(body, names, ref prepared);
        return names;
    }

    /// <summary>
    /// Replaces the process ids of clients in the request in front with those of their servers, and holds these
    /// servers. Dispose of the result when the request is answered.
    /// </summary>
    internal static async Task<NamedClients> BeginAsync(ClientSession session)
    {
        NamedClients named = new(session);
        var ids = ProcessIds.In(session.Connection.Input);
        var isChanged = false;
        foreach (var id in ids.All)
        {
            if (
                session.Host.CancelKeys.Find(id) is not { } client
                || await named.HoldAsync(client) is not { ProcessId: var server }
            )
                continue;
            ids.Replace(id, server);
            isChanged = true;
        }

        if (!isChanged)
            return named;
        named._forgetsUnnamed = ids.AreInStatement;
        session.Connection.Consume(ids.Messages.Length);
        session.Connection.PutBack(ids.Messages);
        return named;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var (client, server, isLent) in _held)
        {
            if (isLent)
            {
                await TakeBackAsync(client, server);
                continue;
            }

            // The caller may tell the client at once, so it has to be ended by then.
            TaskCompletionSource released = new(TaskCreationOptions.RunContinuationsAsynchronously);
            server.Reactor.Post(() =>
                _ = client.Host.Log.WatchAsync(ReleaseAsync(client, server, released), client.LogName)
            );
            await released.Task;
        }

        if (!_forgetsUnnamed || _session.Lease.Server is not { IsQuiet: true } own)
            return;
        StatementLoans.Close(own, []);
        await ServerQuery.SyncAsync(own);
        own.Statements.ForgetUnnamed();
        _session.Statements?.Mine.ForgetUnnamed();
    }

    private static void Remember(ReadOnlySpan<byte> parse, bool names, ref HashSet<byte[]>? prepared)
    {
        if (!StatementHead.TryRead(FrontendCode.Parse, parse, out var head))
            return;
        if (names && prepared is not { Count: >= MostPrepared })
            (prepared ??= new(StatementName.Comparer)).Add(head.Name.ToArray());
        else if (!names)
            prepared?.GetAlternateLookup<ReadOnlySpan<byte>>().Remove(head.Name);
    }

    /// <summary>Holds the client's server, so that no other client gets it. Null if there is none.</summary>
    private async Task<ServerConnection?> HoldAsync(ClientSession client)
    {
        if (ReferenceEquals(client, _session))
            return _session.Lease.Server;
        TaskCompletionSource<ServerConnection?> asked = new(TaskCreationOptions.RunContinuationsAsynchronously);
        client.Reactor.Post(() =>
        {
            var present = client.Lease.Server is { Connection.IsAlive: true } server ? server : null;
            if (present is not null)
                present.CancelsUnderWay++;
            asked.SetResult(present);
        });
        var held = await asked.Task;
        if (held is not null)
            _held.Add((client, held, false));
        else if (await LendAsync(client) is { } lent)
            _held.Add((client, held = lent, true));
        return held;
    }

    /// <summary>Takes a server of the client's pool, on the reactor of the client that asks.</summary>
    private async Task<ServerConnection?> LendAsync(ClientSession client)
    {
        if (client.Pool is not { } pool)
            return null;
        Signal signal = new(_session.Reactor);
        Waiter waiter = new(signal);
        using Deadline deadline = new(signal, s_patience);
        var server = pool.Rent(waiter);
        while (server is null && waiter.Failure is null && !deadline.IsOver)
        {
            await signal.WaitAsync();
            server = waiter.Server;
            waiter.Server = null;
        }

        if (server is null)
            pool.Abandon(waiter);
        return server;
    }

    /// <summary>
    /// Returns the server. If the request has ended it, the client is ended too. The server handles a signal before the
    /// next query, so that query tells.
    /// </summary>
    private static async Task TakeBackAsync(ClientSession client, ServerConnection server)
    {
        var isEnded = await IsEndedAsync(server);
        if (isEnded)
            client.Stop(StopRequest.Terminated);
        if (server.IsUsable)
            server.Pool.Return(server);
        else
            server.Pool.Discard(server, isEnded ? StopRequest.Terminated.Reason : "server not in sync");
    }

    /// <summary>
    /// Releases a server that its client had when the request named it. If the client still has it, it learns of the
    /// end by itself. On the server's reactor.
    /// </summary>
    private static async Task ReleaseAsync(ClientSession client, ServerConnection server, TaskCompletionSource released)
    {
        try
        {
            // The server may still be being cleaned after this client.
            Signal signal = new(server.Reactor);
            for (var i = 0; i < MostLooks && IsOnItsWay(client, server); i++)
            {
                using Deadline pause = new(signal, s_look);
                await signal.WaitAsync();
            }

            if (!ReferenceEquals(client.Lease.Server, server) && await IsEndedAsync(server))
                client.Stop(StopRequest.Terminated);
        }
        finally
        {
            server.Pool.CancelDone(server);
            released.SetResult();
        }
    }

    private static bool IsOnItsWay(ClientSession client, ServerConnection server) =>
        !ReferenceEquals(client.Lease.Server, server)
        && server.State is ServerState.Active or ServerState.Tested
        && server.Connection!.IsAlive;

    private static async Task<bool> IsEndedAsync(ServerConnection server)
    {
        if (server.IsUsable)
            await ServerQuery.RunAsync(server, "");
        var isLate = server is { Replies.IsBusy: true, Connection: { IsAlive: true, Input.IsEmpty: true } };
        return !server.IsUsable && !isLate;
    }
}
