using System.Runtime.InteropServices;
using Dcp.Client;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Metrics;
using Dcp.Server.Pools;
using Dcp.Server.Session;

namespace Dcp.Server.Takeover;

/// <summary>
/// Takes over from a running PgBouncer with the protocol of its own <c>-R</c>: SUSPEND, SHOW FDS, and SHUTDOWN when
/// this process is ready. Clients without a server continue normally. For one with a server, it is unknown whether the
/// server owes an answer or is in a transaction. So the client keeps it until it disconnects, and all bytes are passed
/// on unchanged. No client is given up: if some cannot be taken over, PgBouncer continues as before.
/// </summary>
internal sealed partial class PgBouncerArrival : IArrival
{
    private const string NothingHasChanged = "PgBouncer keeps running";

    private const string OtherWay =
        "Start dcp alongside it with so_reuseport and peers, then run SHUTDOWN WAIT_FOR_CLIENTS on PgBouncer";

    private readonly PoolerSettings _settings;
    private readonly OldConsole _console;
    private readonly List<PgBouncerRow> _clients = [];
    private readonly Dictionary<int, PgBouncerRow> _servers = [];
    private readonly List<BorrowedSocket> _borrowed = [];
    private SessionHost? _host;
    private Rotation _turns;

    private PgBouncerArrival(PoolerSettings settings, OldConsole console) =>
        (_settings, _console) = (settings, console);

    /// <inheritdoc/>
    public int? ProcessId => null;

    /// <inheritdoc/>
    public List<(string Name, int Descriptor)> Listeners { get; } = [];

    /// <inheritdoc/>
    public HashSet<string> Activated { get; } = [];

    private PoolerLog Log => _host!.Log;

    private string SocketPath => Target.SocketPathOf(_settings.UnixSocketDir, _settings.ListenPort);

    /// <param name="console">The console, which belongs to this object from now on.</param>
    /// <exception cref="IOException">The takeover is not possible. The message has the reason.</exception>
    internal static async Task<PgBouncerArrival> BeginAsync(PoolerSettings settings, OldConsole console)
    {
        PgBouncerArrival arrival = new(settings, console);
        try
        {
            await arrival.SuspendAsync();
        }
        catch
        {
            console.Dispose();
            throw;
        }

        try
        {
            await arrival.RefuseTlsAsync();
            foreach (var (row, descriptor) in await console.ReceiveSocketsAsync())
                arrival.Sort(new PgBouncerRow(row, descriptor));
            return arrival;
        }
        catch
        {
            await arrival.DisposeAsync();
            throw;
        }
    }

    /// <inheritdoc/>
    public void Begin(SessionHost host, Action accept, Action gone)
    {
        _host = host;

        // PgBouncer is suspended, and stays so until it ends.
        accept();
        _ = Log.WatchAsync(AdoptAllAsync(gone), "takeover");
    }

    public async ValueTask DisposeAsync()
    {
        if (_host is null)
            await GiveUpAsync();
        foreach (var listener in _borrowed)
            listener.Dispose();
        _console.Dispose();
    }

    /// <summary>
    /// Suspends PgBouncer. After suspend_timeout it would disconnect clients that are still busy, so dcp gives up
    /// before that.
    /// </summary>
    private async Task SuspendAsync()
    {
        var limit = _settings.SuspendTimeout > TimeSpan.Zero ? _settings.SuspendTimeout / 2 : TimeSpan.FromSeconds(5);
        var isLate = false;
        using var watchdog = TimeProvider.System.CreateTimer(
            _ =>
            {
                Volatile.Write(ref isLate, true);
                _console.Interrupt();
            },
            null,
            limit,
            Timeout.InfiniteTimeSpan
        );
        try
        {
            await _console.RunAsync("SUSPEND");
        }
        catch (IOException) when (Volatile.Read(ref isLate))
        {
            throw new IOException(
                $"cannot take over: PgBouncer did not become idle within {limit.TotalSeconds} s (half of "
                    + $"suspend_timeout): clients are waiting for a server or a response; {NothingHasChanged}"
            );
        }
        catch (IOException exception)
        {
            throw new IOException(
                $"cannot take over: {exception.Message}. PgBouncer supports online restart up to version 1.25 "
                    + $"only; {NothingHasChanged}. {OtherWay}"
            );
        }
    }

    /// <summary>
    /// Refuses the takeover if there are connections with TLS. PgBouncer does not hand over their sockets, nor the
    /// clients linked to them, and would close them at its end.
    /// </summary>
    private async Task RefuseTlsAsync()
    {
        var clients = (await _console.RunAsync("SHOW CLIENTS")).Count(row =>
            row.GetValueOrDefault("tls", "").Length > 0 && row["database"] != DcpConfig.ConsoleDatabase
        );
        var servers = (await _console.RunAsync("SHOW SERVERS")).Count(row =>
            row.GetValueOrDefault("tls", "").Length > 0 && row["link"].Length > 0
        );
        if (clients + servers == 0)
            return;
        throw new IOException(
            $"cannot take over: {Plural.Of(clients, "client")} and {Plural.Of(servers, "server")} in use "
                + $"have TLS connections, which PgBouncer cannot hand over; {NothingHasChanged}. {OtherWay}"
        );
    }

    private void Sort(PgBouncerRow row)
    {
        switch (row["task"])
        {
            case "pooler":
                _borrowed.Add(new BorrowedSocket(row.Descriptor));
                Listeners.Add((row.ListenerName(_settings), row.Descriptor));
                break;
            case "client" when row["database"].Length > 0 && row["user"].Length > 0:
                _clients.Add(row);
                break;
            case "server" when _servers.TryAdd(row.Number, row):
                break;
            default:
                DescriptorChannel.Close(row.Descriptor);
                break;
        }
    }

    private async Task GiveUpAsync()
    {
        foreach (var row in _clients.Concat(_servers.Values))
            DescriptorChannel.Close(row.Descriptor);
        _clients.Clear();
        _servers.Clear();
        foreach (var listener in _borrowed)
            listener.GiveBack();
        try
        {
            await _console.RunAsync("RESUME");
        }
        catch (IOException)
        {
            // PgBouncer also resumes when the console's connection ends.
        }
    }

    private async Task AdoptAllAsync(Action gone)
    {
        Log.Note("PgBouncer has handed over its sockets, shutting it down");
        using (SocketFile kept = new(SocketPath))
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

        gone();
        var linked = 0;
        foreach (var row in _clients)
        {
            PgBouncerRow? server = null;
            if (row.Link != 0 && _servers.Remove(row.Link, out server))
                linked++;
            var reactor = NextReactor();
            reactor.Post(() =>
                reactor.Adopt(row.Descriptor, [], connection =>
                    row.ToClient()
                        .Enter(_host!, connection, server?.Descriptor, session => ServerOf(session, reactor, server!))
                )
            );
        }

        foreach (var free in _servers.Values)
            End(free);
        Log.Note(
            $"takeover from PgBouncer is complete: {Plural.Of(_clients.Count, "client")}, "
                + $"{linked} of which stay pinned to their server connection until they disconnect"
        );
    }

    private Reactor NextReactor() => _host!.Reactors[_turns.Next(_host.Reactors.Count)];

    private static ServerConnection? ServerOf(ClientSession session, Reactor reactor, PgBouncerRow row)
    {
        var pool = session.Pool!;
        ServerConnection? server = null;
        reactor.Adopt(row.Descriptor, [], connection =>
        {
            var targets = pool.Set.TargetsOf(pool.Database);
            var endPoint = connection.RemoteEndPoint!;
            var target = targets.Members.FirstOrDefault(member => endPoint.Equals(member.EndPoint))?.Entry.Target
                ?? pool.Database.Config.Targets[0];
            var (processId, secret) = row.ServerKey();
            server = new ServerConnection(pool, reactor)
            {
                Startup = [],
                IsBeyondSize = session.Mode != PoolMode.Session,
            };
            server.Opened(connection, target, endPoint, "");
            server.LoggedIn([], processId, secret);
            server.TakenOver(TimeSpan.Zero, ParameterValues.Empty);
            server.Member = targets.Find(target, endPoint);
            pool.Adopt(server);
        });
        return server;
    }

    /// <summary>Closes a free server. Its parameters are unknown, and a new one is quickly opened.</summary>
    private void End(PgBouncerRow free)
    {
        var reactor = NextReactor();
        reactor.Post(() => reactor.Adopt(free.Descriptor, [], connection =>
            {
                Dcp.Wire.FrontendMessages.WriteTerminate(connection);
                connection.Close();
            }));
    }

    /// <summary>
    /// Keeps the Unix socket's file, which PgBouncer removes at its end: the socket gets a second name, and then its
    /// first one back.
    /// </summary>
    private sealed partial class SocketFile : IDisposable
    {
        private readonly string _path;
        private readonly string _second;
        private readonly bool _isKept;

        internal SocketFile(string path)
        {
            _path = path;
            _second = $"{path}.dcp";
            if (path.StartsWith('@'))
                return;
            File.Delete(_second);
            _isKept = Link(path, _second) == 0;
        }

        public void Dispose()
        {
            if (!_isKept)
                return;
            File.Move(_second, _path, overwrite: true);
            // If both names exist and belong to the same socket, renaming has changed nothing.
            File.Delete(_second);
        }

        [LibraryImport("libc", EntryPoint = "link", StringMarshalling = StringMarshalling.Utf8)]
        [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
        private static partial int Link(string path, string second);
    }
}
