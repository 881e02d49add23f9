using System.Runtime.InteropServices;
using Dcp.Client;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Takeover;

/// <summary>
/// Takes over from a running PgBouncer with the protocol of its own <c>-R</c>: SUSPEND, SHOW FDS, and SHUTDOWN when
/// this process is ready. Clients without a server continue normally. For one with a server, it is unknown whether the
/// server owes a response or is in a transaction. So the client keeps it until it disconnects, and all bytes are passed
/// on unchanged. No client is dropped: if some cannot be taken over, PgBouncer continues as before.
/// </summary>
internal sealed partial class PgBouncerTakeover : ITakeoverReceiver
{
    private const string StillRunningMessage = "PgBouncer keeps running";

    private const string AlternativeHint =
        "Start dcp alongside it with so_reuseport and peers, then run SHUTDOWN WAIT_FOR_CLIENTS on PgBouncer";

    private readonly PoolerSettings _settings;
    private readonly OldProcessConsole _console;
    private readonly List<PgBouncerRow> _clientRows = [];
    private readonly Dictionary<int, PgBouncerRow> _serverRowsByFd = [];
    private readonly List<BorrowedSocket> _borrowedListeners = [];
    private SessionHost? _host;
    private RoundRobinIndex _reactorRotation;

    private PgBouncerTakeover(PoolerSettings settings, OldProcessConsole console) =>
        (_settings, _console) = (settings, console);

    /// <inheritdoc/>
    public int? OldProcessId => null;

    public InheritedState State { get; private set; } = new([], []);

    /// <inheritdoc/>
    public OldProcess? OldProcess => null;

    /// <inheritdoc/>
    public List<(string Name, int Descriptor)> Listeners { get; } = [];

    /// <inheritdoc/>
    public HashSet<string> ActivatedSocketNames { get; } = [];

    private PoolerLog Log => _host!.Log;

    private string SocketPath => Target.GetSocketPath(_settings.UnixSocketDir, _settings.ListenPort);

    /// <param name="console">The console, which belongs to this object from now on.</param>
    /// <exception cref="IOException">The takeover is not possible. The message has the reason.</exception>
    internal static async Task<PgBouncerTakeover> BeginAsync(PoolerSettings settings, OldProcessConsole console)
    {
        PgBouncerTakeover takeover = new(settings, console);
        try
        {
            await takeover.SuspendAsync();
        }
        catch
        {
            console.Dispose();
            throw;
        }

        try
        {
            await takeover.ThrowIfTlsInUseAsync();
            takeover.State = new InheritedState(await console.RunAsync("SHOW DATABASES"), []);
            foreach (var (row, descriptor) in await console.ReceiveSocketsAsync())
                takeover.ClassifyRow(new PgBouncerRow(row, descriptor));
            return takeover;
        }
        catch
        {
            await takeover.DisposeAsync();
            throw;
        }
    }

    /// <inheritdoc/>
    public void Begin(SessionHost host, Action startAccepting, Action onOldProcessExited)
    {
        _host = host;

        // PgBouncer is suspended, and stays so until it ends.
        startAccepting();
        _ = Log.WatchAsync(AdoptAllAsync(onOldProcessExited), "takeover");
    }

    public async ValueTask DisposeAsync()
    {
        if (_host is null)
            await AbortAsync();
        foreach (var listener in _borrowedListeners)
            listener.Dispose();
        _console.Dispose();
    }

    /// <summary>
    /// Suspends PgBouncer. After suspend_timeout it would disconnect clients that are still busy, so dcp gives up
    /// before that.
    /// </summary>
    private async Task SuspendAsync()
    {
        var timeout = _settings.SuspendTimeout > TimeSpan.Zero ? _settings.SuspendTimeout / 2 : TimeSpan.FromSeconds(5);
        _console.SetTimeout(timeout);
        try
        {
            await _console.RunAsync("SUSPEND");
            _console.SetTimeout(TransferLink.ResponseTimeout);
        }
        catch (IOException exception) when (OldProcessConsole.IsTimeout(exception))
        {
            throw new IOException(
                $"cannot take over: PgBouncer did not become idle within {timeout.TotalSeconds} s (half of "
                    + $"suspend_timeout): clients are waiting for a server or a response; {StillRunningMessage}"
            );
        }
        catch (IOException exception)
        {
            throw new IOException(
                $"cannot take over: {exception.Message}. PgBouncer supports online restart up to version 1.25 "
                    + $"only; {StillRunningMessage}. {AlternativeHint}"
            );
        }
    }

    /// <summary>
    /// Refuses the takeover if there are connections with TLS. PgBouncer does not hand over their sockets, nor the
    /// clients linked to them, and would close them when it exits.
    /// </summary>
    private async Task ThrowIfTlsInUseAsync()
    {
        var clientCount = (await _console.RunAsync("SHOW CLIENTS")).Count(row =>
            row.GetValueOrDefault("tls", "").Length > 0 && row["database"] != DcpConfig.ConsoleDatabase
        );
        var serverCount = (await _console.RunAsync("SHOW SERVERS")).Count(row =>
            row.GetValueOrDefault("tls", "").Length > 0 && row["link"].Length > 0
        );
        if (clientCount + serverCount == 0)
            return;
        throw new IOException(
            $"cannot take over: {Plural.Format(clientCount, "client")} and {Plural.Format(serverCount, "server")} in use "
                + $"have TLS connections, which PgBouncer cannot hand over; {StillRunningMessage}. {AlternativeHint}"
        );
    }

    private void ClassifyRow(PgBouncerRow row)
    {
        switch (row["task"])
        {
            case "pooler":
                _borrowedListeners.Add(new BorrowedSocket(row.Descriptor));
                Listeners.Add((row.GetListenerName(_settings), row.Descriptor));
                break;
            case "client" when row["database"].Length > 0 && row["user"].Length > 0:
                _clientRows.Add(row);
                break;
            case "server" when _serverRowsByFd.TryAdd(row.PgBouncerFd, row):
                break;
            default:
                DescriptorChannel.Close(row.Descriptor);
                break;
        }
    }

    private async Task AbortAsync()
    {
        foreach (var row in _clientRows.Concat(_serverRowsByFd.Values))
            DescriptorChannel.Close(row.Descriptor);
        _clientRows.Clear();
        _serverRowsByFd.Clear();
        foreach (var listener in _borrowedListeners)
            listener.RestoreNonBlocking();
        try
        {
            await _console.RunAsync("RESUME");
        }
        catch (IOException)
        {
            // PgBouncer also resumes when the console's connection ends.
        }
    }

    private async Task AdoptAllAsync(Action onOldProcessExited)
    {
        Log.Note("PgBouncer has handed over its sockets, shutting it down");
        using (SocketFileBackup socketFile = new(SocketPath))
        {
            try
            {
                await _console.ShutDownAsync();
            }
            catch (ServerErrorException exception)
            {
                Log.Warn($"takeover: {exception.Message}");
            }
        }

        onOldProcessExited();
        var linkedCount = 0;
        foreach (var row in _clientRows)
        {
            PgBouncerRow? serverRow = null;
            if (row.LinkedFd != 0 && _serverRowsByFd.Remove(row.LinkedFd, out serverRow))
                linkedCount++;
            var reactor = NextReactor();
            reactor.Post(() =>
                reactor.Adopt(row.Descriptor, [], connection =>
                    row.ToClientState()
                        .Restore(_host!, connection, serverRow?.Descriptor, session =>
                            RestoreServer(session, reactor, serverRow!)
                        )
                )
            );
        }

        foreach (var idleServer in _serverRowsByFd.Values)
            CloseIdleServer(idleServer);
        Log.Note(
            $"takeover from PgBouncer is complete: {Plural.Format(_clientRows.Count, "client")}, "
                + $"{linkedCount} of which stay pinned to their server connection until they disconnect"
        );
    }

    private Reactor NextReactor() => _host!.Reactors[_reactorRotation.Next(_host.Reactors.Count)];

    private static ServerConnection? RestoreServer(ClientSession session, Reactor reactor, PgBouncerRow row)
    {
        var pool = session.Pool!;
        ServerConnection? server = null;
        reactor.Adopt(row.Descriptor, [], connection =>
        {
            var targets = pool.PoolSet.GetTargets(pool.Database);
            var endPoint = connection.RemoteEndPoint!;
            var target = targets
                .States.FirstOrDefault(targetState => endPoint.Equals(targetState.EndPoint))
                ?.Entry.Target
                ?? pool.Database.Config.Targets[0];
            var (processId, cancelSecret) = row.GetServerCancelKey();
            server = new ServerConnection(pool, reactor)
            {
                DedicatedStartupParameters = [],
                Kind = session.Mode == PoolMode.Session ? ServerKind.Dedicated : ServerKind.Inherited,
            };
            server.OnConnected(connection, target, endPoint, "");
            server.OnLoggedIn([], processId, cancelSecret);
            server.OnTakenOver(TimeSpan.Zero, ParameterValues.Empty);
            if (targets.AcquireExisting(target, endPoint) is { } targetState)
                ServerLogin.JoinTarget(server, targetState);
            pool.Adopt(server);
        });
        return server;
    }

    /// <summary>Closes a free server. Its parameters are unknown, and a new one is quickly opened.</summary>
    private void CloseIdleServer(PgBouncerRow idleServer)
    {
        var reactor = NextReactor();
        reactor.Post(() => reactor.Adopt(idleServer.Descriptor, [], connection =>
            {
                Dcp.Wire.FrontendMessages.WriteTerminate(connection);
                connection.Close();
            }));
    }

    /// <summary>
    /// Keeps the Unix socket's file, which PgBouncer removes when it exits: the file gets a hard link, from which its
    /// original name is restored.
    /// </summary>
    private sealed partial class SocketFileBackup : IDisposable
    {
        private readonly string _path;
        private readonly string _backupPath;
        private readonly bool _hasBackup;

        internal SocketFileBackup(string path)
        {
            _path = path;
            _backupPath = $"{path}.dcp";
            if (path.StartsWith('@'))
                return;
            File.Delete(_backupPath);
            _hasBackup = CreateHardLink(path, _backupPath) == 0;
        }

        public void Dispose()
        {
            if (!_hasBackup)
                return;
            File.Move(_backupPath, _path, overwrite: true);
            // If both names exist and belong to the same socket, renaming has changed nothing.
            File.Delete(_backupPath);
        }

        [LibraryImport("libc", EntryPoint = "link", StringMarshalling = StringMarshalling.Utf8)]
        [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
        private static partial int CreateHardLink(string path, string linkPath);
    }
}
