using System.Net.Sockets;
using Dcp.Net;
using Dcp.Net.Tls;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Takeover;

/// <summary>
/// The new process's side of a takeover. It gets the old process's listening sockets before it opens its own, and the
/// clients and servers when it is ready (<see cref="Begin"/>). A thread of its own reads, and connections are
/// distributed over the reactors in turn.
/// </summary>
internal sealed class TakeoverReceiver : ITakeoverReceiver
{
    private const string UnknownCommandMessage = "invalid command";

    /// <summary>The new process accepts connections with TLS, together with the state of the encryption.</summary>
    private static readonly byte[] s_supportsTlsBody = [1];

    private const string DeallocateAllSql = "DEALLOCATE ALL";
    private static readonly TimeSpan s_queryTimeout = TimeSpan.FromSeconds(5);

    private readonly TransferLink _link;
    private readonly TaskCompletionSource _linkClosed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _handoverBegun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private HashSet<string> _movedDatabases = [];
    private SessionHost? _host;
    private Action? _startAccepting;
    private RoundRobinIndex _reactorRotation;
    private bool _readsShares;
    private int _clientCount;
    private int _serverCount;

    private TakeoverReceiver(TransferLink link) => _link = link;

    /// <inheritdoc/>
    public int? OldProcessId { get; private set; }

    public InheritedState State { get; private set; } = new([], []);

    /// <inheritdoc/>
    public OldProcess? OldProcess { get; private set; }

    /// <inheritdoc/>
    public List<(string Name, int Descriptor)> Listeners { get; } = [];

    /// <inheritdoc/>
    public HashSet<string> ActivatedSocketNames { get; } = [];

    private PoolerLog Log => _host!.Log;

    /// <summary>Asks the process behind the console's Unix socket for a takeover; null if there is none.</summary>
    /// <param name="isSupervised">That process's supervisor has started this one.</param>
    /// <exception cref="IOException">The takeover is not possible. The message has the reason.</exception>
    internal static async Task<ITakeoverReceiver?> RequestAsync(PoolerSettings settings, bool isSupervised = false)
    {
        if (await OldProcessConsole.OpenAsync(settings, isSupervised) is not { } console)
            return null;
        if (RequestFromDcp(console) is { } receiver)
        {
            await receiver.OpenConsolesAsync(settings);
            return receiver;
        }

        return await OldProcessConsole.OpenAsync(settings) is { } pgBouncerConsole
            ? await PgBouncerTakeover.BeginAsync(settings, pgBouncerConsole)
            : null;
    }

    /// <summary>This is the last chance, because the old process accepts no connection after the handover.</summary>
    private async Task OpenConsolesAsync(PoolerSettings settings)
    {
        var console = await OpenAsync();
        var monitor = await OldProcessMonitor.CreateAsync(
            OldProcessId.GetValueOrDefault(),
            console,
            _readsShares ? _link : null,
            TimeProvider.System
        );
        OldProcess = new OldProcess(monitor, console, await OpenAsync(), TimeProvider.System);
        State = new InheritedState(await console.RunAsync("SHOW DATABASES"), await console.RunAsync("SHOW TARGETS"));

        async Task<OldProcessConsole> OpenAsync() =>
            await OldProcessConsole.OpenAsync(settings)
            ?? throw new IOException("the running process exited during the takeover");
    }

    /// <summary>Null if the process is not dcp, and does not know the command.</summary>
    private static TakeoverReceiver? RequestFromDcp(OldProcessConsole console)
    {
        TakeoverReceiver? receiver = null;
        var hasListeners = false;
        try
        {
            receiver = new TakeoverReceiver(console.BeginTakeover());
            hasListeners = receiver.TryReadListeners();
            return hasListeners ? receiver : null;
        }
        catch (SocketException exception)
        {
            throw new IOException($"takeover: {exception.Message}");
        }
        catch (InvalidDataException exception)
        {
            throw new IOException(exception.Message);
        }
        finally
        {
            if (!hasListeners)
                receiver?._link.Dispose();
        }
    }

    /// <summary>
    /// Receives clients until the old process has none left. That process then does not remove files that now belong to
    /// this one.
    /// </summary>
    /// <inheritdoc/>
    public void Begin(SessionHost host, Action startAccepting, Action onOldProcessExited)
    {
        _host = host;
        _startAccepting = startAccepting;
        host.CancelInOldProcess = ForwardCancel;
        _link.Send(TransferKind.ReadsSettingsReferences, []);
        _link.Send(TransferKind.Go, TlsConnection.CanImport ? s_supportsTlsBody : []);
        _movedDatabases = State.FindMoved(host.Registry.Config);
        OldProcess?.Start(host.Pools, _movedDatabases, _linkClosed.Task, _handoverBegun.Task);

        // The old process may keep clients for days. If it freezes now, new clients must not wait for it.
        _link.SetReceiveTimeout(TimeSpan.Zero);
        var reactor = host.Reactors[0];
        reactor.Post(() => reactor.Schedule(TransferLink.ResponseTimeout, StartAccepting));
        new Thread(AdoptAll) { Name = "dcp-arrival", IsBackground = true }.Start();
    }

    public ValueTask DisposeAsync()
    {
        _link.Dispose();
        OldProcess?.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>False if the other process is not dcp, and does not know the command.</summary>
    private bool TryReadListeners()
    {
        while (_link.Receive() is { } message)
        {
            TransferReader reader = new(message.Body);
            switch (message.Kind)
            {
                case TransferKind.Hello:
                    if (reader.ReadNumber() != TakeoverSender.FormatVersion)
                        throw new IOException(
                            "the running process is a different version with an incompatible "
                                + "handover format: stop it with SHUTDOWN WAIT_FOR_CLIENTS instead"
                        );
                    OldProcessId = (int)reader.ReadNumber();
                    _readsShares = !reader.IsAtEnd && reader.ReadNumber() == (long)TransferKind.Shares;
                    break;
                case TransferKind.Listener:
                    Listeners.Add((reader.ReadText(), _link.TakeDescriptor()));
                    break;
                case TransferKind.ActivatedSocket:
                    ActivatedSocketNames.Add(reader.ReadText());
                    break;
                case TransferKind.Ready:
                    return true;
                case TransferKind.Error
                    when GetErrorMessage(message.Body).StartsWith(UnknownCommandMessage, StringComparison.Ordinal):
                    // Reads the end of the response too: to close before that would reset the connection.
                    _ = _link.Receive();
                    return false;
                case TransferKind.Error:
                    throw new IOException(
                        $"the running process rejected the takeover: {GetErrorMessage(message.Body)}"
                    );
            }
        }

        throw new IOException("the running process exited during the takeover");
    }

    private static string GetErrorMessage(ReadOnlySpan<byte> body) =>
        Dcp.Wire.ErrorFields.TryParse(body, out var fields) && fields is not null
            ? fields.Message
            : "malformed error response";

    private void AdoptAll()
    {
        // The old process gives up if this thread stops reading for long.
        AdoptionThrottle throttle = new(_host!.Reactors, maxWait: TransferLink.ResponseTimeout / 10);
        try
        {
            while (_link.Receive() is { } message)
            {
                if (message.Kind == TransferKind.Server)
                    AdoptServer(message.Body);
                else if (message.Kind == TransferKind.Client)
                    AdoptClient(message.Body);
                else if (message.Kind == TransferKind.Password)
                    PasswordTransfer.Restore(_host.Pools, message.Body);
                else if (message.Kind == TransferKind.SequenceCalls)
                    AdoptSequenceCalls(new(message.Body));
                else if (message.Kind == TransferKind.ScramKeys)
                    AdoptScramKeys(new(message.Body));
                else if (message.Kind == TransferKind.ClusterShare)
                    AdoptClusterShare(new(message.Body));
                else if (message.Kind == TransferKind.StoppedAccepting)
                    StartAccepting();
                else if (message.Kind == TransferKind.Cancel)
                    HandleCancel(message.Body);

                throttle.OnPosted(message.Body.Length);
            }
        }
        catch (Exception exception) when (exception is SocketException or InvalidDataException)
        {
            Log.Error($"takeover: {exception.Message}");
        }
        catch (Exception exception)
        {
            Log.InternalError(exception, "takeover");
        }

        // Normally the old process has exited. After an error, this tells it to.
        _link.Shutdown();
        _linkClosed.SetResult();
        OldProcess?.Synchronize();
        StartAccepting();
        _host.CancelInOldProcess = null;
        Log.Note(
            $"takeover is complete: {Plural.Format(_clientCount, "client")}, {Plural.Format(_serverCount, "server")}"
        );
    }

    private void StartAccepting()
    {
        if (_handoverBegun.TrySetResult())
            _startAccepting!();
    }

    private Reactor NextReactor() => _host!.Reactors[_reactorRotation.Next(_host.Reactors.Count)];

    private void AdoptServer(ReadOnlySpan<byte> body)
    {
        TransferReader reader = new(body);
        var transfer = ServerTransfer.Read(ref reader);
        MovedConnection movedServer = new(
            _link.TakeDescriptor(),
            transfer.UnreadInput,
            MovedConnection.ReadTls(ref reader)
        );
        transfer = transfer with
        {
            TlsKey = reader.IsAtEnd ? null : reader.ReadOptionalText(),
            StandbyStartTime = reader.IsAtEnd ? 0 : reader.ReadNumber(),
        };
        transfer = transfer.ReadLogin(ref reader);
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
        if (OldProcess!.HasObsoleteServers(server.Pool.Database))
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

    private void AdoptClusterShare(TransferReader reader) =>
        OldProcess!.ClusterShares[reader.ReadText()] = (int)reader.ReadNumber();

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
        !_movedDatabases.Contains(name) && _host!.Registry.FindOrCreate(name) is { } database
            ? _host.Pools.GetOrCreate(database, user)
            : null;

    private void AdoptClient(ReadOnlySpan<byte> body)
    {
        TransferReader reader = new(body);
        var transfer = ClientTransfer.Read(ref reader);
        MovedConnection movedClient = new(
            _link.TakeDescriptor(),
            transfer.UnreadInput,
            MovedConnection.ReadTls(ref reader)
        );
        var serverTls = MovedConnection.ReadTls(ref reader);
        var movedServer = transfer.Server is { UnreadInput: var input }
            ? new MovedConnection(_link.TakeDescriptor(), input, serverTls)
            : null;
        transfer = transfer.ReadExtensions(ref reader);
        _clientCount++;
        var reactor = NextReactor();
        reactor.Post(() =>
            movedClient.Attach(reactor, connection =>
                transfer.Client.Restore(_host!, connection, movedServer?.Descriptor, session =>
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
        if (server is not null && OldProcess!.HasObsoleteServers(server.Pool.Database))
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
        var host = _host!;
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

    private bool ForwardCancel(int processId, byte[] secret)
    {
        TransferWriter body = new();
        body.WriteNumber(processId);
        body.WriteBytes(secret);
        try
        {
            _link.Send(TransferKind.Cancel, body.Written);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
