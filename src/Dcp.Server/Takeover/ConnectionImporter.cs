using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Takeover;

/// <summary>
/// Turns the messages of a <see cref="ConnectionExporter"/> into the new process's clients and servers, and distributes
/// them over the reactors in turn. One thread.
/// </summary>
/// <param name="movedDatabases">The databases that this process's configuration places elsewhere.</param>
/// <param name="hasObsoleteServers">The old process's servers of this database must not be used.</param>
/// <param name="takeDescriptor">Returns the next socket that has arrived with the messages.</param>
internal sealed class ConnectionImporter(
    SessionHost host,
    HashSet<string> movedDatabases,
    Predicate<Database> hasObsoleteServers,
    Func<int> takeDescriptor
)
{
    private const string DeallocateAllSql = "DEALLOCATE ALL";
    private static readonly TimeSpan s_queryTimeout = TimeSpan.FromSeconds(5);

    private RoundRobinIndex _reactorRotation;
    private int _clientCount;
    private int _serverCount;

    private PoolerLog Log => host.Log;

    /// <summary>Ignores a kind of message that it does not know.</summary>
    internal void Receive(TransferMessage message)
    {
        if (message.Kind == TransferKind.Server)
            AdoptServer(message.Body);
        else if (message.Kind == TransferKind.Client)
            AdoptClient(message.Body);
        else if (message.Kind == TransferKind.Password)
            PasswordTransfer.Restore(host.Pools, message.Body);
        else if (message.Kind == TransferKind.SequenceCalls)
            AdoptSequenceCalls(new(message.Body));
        else if (message.Kind == TransferKind.ScramKeys)
            AdoptScramKeys(new(message.Body));
        else if (message.Kind == TransferKind.Cancel)
            HandleCancel(message.Body);
    }

    internal string DescribeCounts() =>
        $"{Plural.Format(_clientCount, "client")}, {Plural.Format(_serverCount, "server")}";

    private Reactor NextReactor() => host.Reactors[_reactorRotation.Next(host.Reactors.Count)];

    private void AdoptServer(ReadOnlySpan<byte> body)
    {
        TransferReader reader = new(body);
        var transfer = ServerTransfer.Read(ref reader);
        MovedConnection movedServer = new(takeDescriptor(), transfer.UnreadInput, MovedConnection.ReadTls(ref reader));
        transfer = transfer with { TlsKey = reader.ReadOptionalText(), StandbyStartTime = reader.ReadNumber() };
        transfer = transfer.ReadLogin(ref reader).ReadOrigin(ref reader);
        _serverCount++;
        var reactor = NextReactor();
        reactor.Post(() =>
            movedServer.Attach(reactor, connection =>
                _ = Log.WatchAsync(AddServerAsync(transfer, connection), "takeover")
            )
        );
    }

    private async Task AddServerAsync(ServerTransfer transfer, Connection connection)
    {
        if (transfer.Restore(FindPool(transfer.Database, transfer.User), connection, isIdle: true) is not { } server)
            return;
        if (hasObsoleteServers(server.Pool.Database))
        {
            server.Pool.Discard(server, CloseReason.ConfigurationChanged);
            return;
        }

        // The old process may not know all the state that its clients have left, so the server is always reset.
        var error = transfer.HasPreparedStatements
            ? await ServerQuery.RunAsync(server, DeallocateAllSql, s_queryTimeout)
            : null;
        error ??= await ServerReset.RunAsync(server);

        // The reset has removed the settings of a login trigger, which only a new login can restore.
        var hasLoginTrigger = false;
        if (error is null)
            (hasLoginTrigger, error) = await LoginSettings.HasLoginTriggerAsync(server, s_queryTimeout);
        if (error is not null || hasLoginTrigger || await LoginSettings.RunAsync(server, s_queryTimeout) is not null)
        {
            server.Pool.Discard(
                server,
                CloseReason.TakeoverResetFailed.WithDetail(
                    error?.Message ?? (hasLoginTrigger ? "login trigger" : "connect_query failed")
                )
            );
            return;
        }

        server.OnAccepted();
        if (await ServerLogin.LoadSchemaAsync(server) is { } failure)
            server.Pool.Discard(server, failure.Error.Reason);
        else
            server.Pool.Return(server);
    }

    private void AdoptSequenceCalls(TransferReader reader) =>
        FindPool(reader.ReadText(), reader.ReadText())?.Sequences.OnCalls((SequenceCalls)reader.ReadNumber());

    private void AdoptScramKeys(TransferReader reader)
    {
        if (
            FindPool(reader.ReadText(), reader.ReadText()) is { } pool
            && ClientTransfer.ReadKeys(reader.ReadBytes(), reader.ReadBytes()) is { } keys
            && PoolCredentials.ShouldInherit(pool, keys)
        )
            pool.ScramKeys = keys;
    }

    private Pool? FindPool(string name, string user) =>
        !movedDatabases.Contains(name) && host.Registry.FindOrCreate(name) is { } database
            ? host.Pools.GetOrCreate(database, user)
            : null;

    private void AdoptClient(ReadOnlySpan<byte> body)
    {
        TransferReader reader = new(body);
        var transfer = ClientTransfer.Read(ref reader);
        MovedConnection movedClient = new(takeDescriptor(), transfer.UnreadInput, MovedConnection.ReadTls(ref reader));
        var serverTls = MovedConnection.ReadTls(ref reader);
        var movedServer = transfer.Server is { UnreadInput: var input }
            ? new MovedConnection(takeDescriptor(), input, serverTls)
            : null;
        transfer = transfer.ReadExtensions(ref reader);
        _clientCount++;
        var reactor = NextReactor();
        reactor.Post(() =>
            movedClient.Attach(reactor, connection =>
                transfer.Client.Restore(host, connection, movedServer?.Descriptor, session =>
                    RestoreServer(session, transfer.Server!, reactor, movedServer!)
                )
            )
        );
    }

    private ServerConnection? RestoreServer(
        ClientSession session,
        ServerTransfer transfer,
        Reactor reactor,
        MovedConnection movedServer
    )
    {
        ServerConnection? server = null;
        movedServer.Attach(reactor, connection => server = transfer.Restore(session.Pool, connection, isIdle: false));
        if (session.ToClient.ReportedSuperuser is { } superuser)
            server?.OnParameterStatus(ParameterValues.SuperuserParameter, superuser);
        if (server is not null && hasObsoleteServers(server.Pool.Database))
            server.MarkForClose(CloseReason.ConfigurationChanged);
        return server;
    }

    private void HandleCancel(ReadOnlySpan<byte> body)
    {
        TransferReader reader = new(body);
        HandleCancel((int)reader.ReadNumber(), reader.ReadBytes().ToArray(), 0);
    }

    /// <summary>
    /// Handles a cancel request whose client the other process does not have. The client may have arrived before this
    /// message, and is only known once its reactor has accepted it. The reactors are therefore tried one at a time,
    /// which also avoids a duplicate cancel. If none has the client, it may already have moved on to the next process.
    /// </summary>
    private void HandleCancel(int processId, byte[] secret, int reactorIndex)
    {
        if (reactorIndex == host.Reactors.Count)
        {
            host.TakeoverSender?.ForwardCancel(processId, secret);
            return;
        }

        host.Reactors[reactorIndex]
            .Post(() =>
            {
                if (host.CancelKeys.Find(processId, secret) is { } session)
                    _ = Log.WatchAsync(CancelRequest.CancelAsync(host, session), session.LogName);
                else
                    HandleCancel(processId, secret, reactorIndex + 1);
            });
    }
}
