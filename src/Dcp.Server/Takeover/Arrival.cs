using System.Net.Sockets;
using Dcp.Net;
using Dcp.Net.Tls;
using Dcp.Server.Config;
using Dcp.Server.Metrics;
using Dcp.Server.Pools;
using Dcp.Server.Session;

namespace Dcp.Server.Takeover;

/// <summary>
/// The new process's side of a takeover. It gets the old process's listening sockets before it opens its own, and the
/// clients and servers when it is ready (<see cref="Begin"/>). A thread of its own reads, and connections are
/// distributed over the reactors in turn.
/// </summary>
internal sealed class Arrival : IArrival
{
    private const string UnknownCommand = "invalid command";

    /// <summary>The new process accepts connections with TLS, together with the state of the encryption.</summary>
    private static readonly byte[] s_knowsTls = [1];

    private const string ForgetStatements = "DEALLOCATE ALL";
    private static readonly TimeSpan s_forgetLimit = TimeSpan.FromSeconds(5);

    private readonly TransferLink _link;
    private SessionHost? _host;
    private Action? _accept;
    private Rotation _turns;
    private int _clients;
    private int _servers;

    private Arrival(TransferLink link) => _link = link;

    /// <inheritdoc/>
    public int? ProcessId { get; private set; }

    /// <inheritdoc/>
    public List<(string Name, int Descriptor)> Listeners { get; } = [];

    /// <inheritdoc/>
    public HashSet<string> Activated { get; } = [];

    private PoolerLog Log => _host!.Log;

    /// <summary>Asks the process behind the console's Unix socket for a takeover; null if there is none.</summary>
    /// <exception cref="IOException">The takeover is not possible. The message has the reason.</exception>
    internal static async Task<IArrival?> AskAsync(PoolerSettings settings)
    {
        if (await OldConsole.OpenAsync(settings) is not { } console)
            return null;
        if (AskDcp(console) is { } arrival)
            return arrival;
        return await OldConsole.OpenAsync(settings) is { } peer
            ? await PgBouncerArrival.BeginAsync(settings, peer)
            : null;
    }

    /// <summary>Null if the process is not dcp, and does not know the command.</summary>
    private static Arrival? AskDcp(OldConsole console)
    {
        Arrival? arrival = null;
        var isOffered = false;
        try
        {
            arrival = new Arrival(console.BeginTakeover());
            isOffered = arrival.ReadOffer();
            return isOffered ? arrival : null;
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
            if (!isOffered)
                arrival?._link.Dispose();
        }
    }

    /// <summary>
    /// Receives clients until the old process has none left. That process then does not remove files that now belong to
    /// this one.
    /// </summary>
    /// <inheritdoc/>
    public void Begin(SessionHost host, Action accept, Action gone)
    {
        _host = host;
        _accept = accept;
        host.CancelAtPredecessor = Cancel;
        _link.Send(TransferKind.Go, TlsConnection.CanContinue ? s_knowsTls : []);
        new Thread(AdoptAll) { Name = "dcp-arrival", IsBackground = true }.Start();
    }

    public ValueTask DisposeAsync()
    {
        _link.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>False if the other process is not dcp, and does not know the command.</summary>
    private bool ReadOffer()
    {
        while (_link.Receive() is { } message)
        {
            TransferReader reader = new(message.Body);
            switch (message.Kind)
            {
                case TransferKind.Hello:
                    if (reader.Number() != Departure.Version)
                        throw new IOException(
                            "the running process is a different version with an incompatible "
                                + "handover format: stop it with SHUTDOWN WAIT_FOR_CLIENTS instead"
                        );
                    ProcessId = (int)reader.Number();
                    break;
                case TransferKind.Listener:
                    Listeners.Add((reader.Text(), _link.NextDescriptor()));
                    break;
                case TransferKind.Activated:
                    Activated.Add(reader.Text());
                    break;
                case TransferKind.Ready:
                    return true;
                case TransferKind.Error when TextOf(message.Body).StartsWith(UnknownCommand, StringComparison.Ordinal):
                    // Reads the end of the answer too: to close before that would reset the connection.
                    _ = _link.Receive();
                    return false;
                case TransferKind.Error:
                    throw new IOException($"the running process rejected the takeover: {TextOf(message.Body)}");
            }
        }

        throw new IOException("the running process exited during the takeover");
    }

    private static string TextOf(byte[] error) =>
        Dcp.Wire.ErrorFields.TryParse(error, out var fields) && fields is not null
            ? fields.Message
            : "malformed error response";

    private void AdoptAll()
    {
        try
        {
            while (_link.Receive() is { } message)
            {
                if (message.Kind == TransferKind.Server)
                    AdoptServer(message.Body);
                else if (message.Kind == TransferKind.Client)
                    AdoptClient(message.Body);
                else if (message.Kind == TransferKind.Left)
                    Accept();
                else if (message.Kind == TransferKind.Cancel)
                    CancelHere(message.Body);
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

        // The other process is gone. After an error here it is not, and keeps the clients that it still has.
        _link.Shutdown();
        Accept();
        _host!.CancelAtPredecessor = null;
        Log.Note($"takeover is complete: {Plural.Of(_clients, "client")}, {Plural.Of(_servers, "server")}");
    }

    private void Accept()
    {
        _accept?.Invoke();
        _accept = null;
    }

    private Reactor NextReactor() => _host!.Reactors[_turns.Next(_host.Reactors.Count)];

    private void AdoptServer(byte[] body)
    {
        TransferReader reader = new(body);
        var passage = ServerPassage.Read(ref reader);
        MovedConnection leaver = new(_link.NextDescriptor(), passage.Input, MovedConnection.ReadTls(ref reader));
        _servers++;
        var reactor = NextReactor();
        reactor.Post(() =>
            leaver.Enter(reactor, connection => _ = Log.WatchAsync(EnterAsync(passage, connection), "takeover"))
        );
    }

    private async Task EnterAsync(ServerPassage passage, Connection connection)
    {
        if (passage.Enter(PoolOf(passage), connection, isFree: true) is not { } server)
            return;
        // At best, the other process knows which statements its clients have left there.
        var error = passage.HadStatements ? await ServerQuery.RunAsync(server, ForgetStatements, s_forgetLimit) : null;
        error ??= await Cleaning.RunAsync(server);

        // The reset has removed the settings of a login trigger, which only a new login makes again.
        var hasTrigger = error is null && await LoginSettings.HasTriggerAsync(server, s_forgetLimit);
        if (error is not null || hasTrigger || !await LoginSettings.LoadAsync(server, s_forgetLimit))
        {
            server.Pool.Discard(
                server,
                $"could not be reset: {error?.Message ?? (hasTrigger ? "login trigger" : "connect_query failed")}"
            );
            return;
        }

        server.Accepted();
        server.Pool.Return(server);
    }

    private Pool? PoolOf(ServerPassage passage) =>
        _host!.Catalog.Find(passage.Database) is { } database
            ? _host.Pools.Get(database, _host.Catalog.Account(passage.User))
            : null;

    private void AdoptClient(byte[] body)
    {
        TransferReader reader = new(body);
        var passage = ClientPassage.Read(ref reader);
        MovedConnection client = new(_link.NextDescriptor(), passage.Input, MovedConnection.ReadTls(ref reader));
        var serverTls = MovedConnection.ReadTls(ref reader);
        var server = passage.Server is { Input: var input }
            ? new MovedConnection(_link.NextDescriptor(), input, serverTls)
            : null;
        passage = passage with { Client = ClientPassage.ReadMore(ref reader, passage.Client) };
        _clients++;
        var reactor = NextReactor();
        reactor.Post(() =>
            client.Enter(reactor, connection =>
                passage.Client.Enter(_host!, connection, server?.Descriptor, session =>
                    ServerOf(session.Pool!, passage.Server!, reactor, server!)
                )
            )
        );
    }

    private static ServerConnection? ServerOf(Pool pool, ServerPassage passage, Reactor reactor, MovedConnection leaver)
    {
        ServerConnection? server = null;
        leaver.Enter(reactor, connection => server = passage.Enter(pool, connection, isFree: false));
        return server;
    }

    private void CancelHere(byte[] body)
    {
        TransferReader reader = new(body);
        CancelHere((int)reader.Number(), reader.Bytes().ToArray(), 0);
    }

    /// <summary>
    /// Handles a cancel request whose client the other process does not have. The client may have arrived before this
    /// message, and is only known once its reactor has accepted it. So each reactor is asked in turn, so that no two
    /// cancel. If none has the client, it may already have moved on to the next process.
    /// </summary>
    private void CancelHere(int processId, byte[] secret, int next)
    {
        var host = _host!;
        if (next == host.Reactors.Count)
        {
            host.Departure?.Cancel(processId, secret);
            return;
        }

        host.Reactors[next]
            .Post(() =>
            {
                if (host.CancelKeys.Find(processId, secret) is { } target)
                    _ = Log.WatchAsync(CancelRequest.CancelAsync(host, target), target.LogName);
                else
                    CancelHere(processId, secret, next + 1);
            });
    }

    private bool Cancel(int processId, byte[] secret)
    {
        TransferWriter body = new();
        body.Number(processId);
        body.Bytes(secret);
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
