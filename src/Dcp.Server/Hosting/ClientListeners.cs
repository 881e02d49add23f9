using System.Net;
using System.Net.Sockets;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Metrics;

namespace Dcp.Server.Hosting;

/// <summary>
/// The listeners for <c>listen_addr</c> and the Unix socket. An address that is not available at the start is tried
/// again until it is. A Unix socket whose file was deleted gets a new one. Any thread.
/// </summary>
internal sealed class ClientListeners(
    Transport transport,
    PoolerLog log,
    Func<PoolerSettings> settings,
    Action<Connection> accept
)
{
    /// <summary>Only one caller at a time opens or closes listeners.</summary>
    private readonly OneByOne _turn = new();
    private readonly Dictionary<string, EndPoint> _wanted = [];
    private readonly HashSet<string> _withoutFile = [];
    private Opened[] _open = [];
    private bool _lacksNames;

    internal IEnumerable<Listener> All => Volatile.Read(ref _open).Select(opened => opened.Listener);

    /// <param name="isHeld">The listeners accept no clients before <see cref="Listener.Begin"/>.</param>
    /// <exception cref="SocketException">A required address is not available.</exception>
    internal async Task StartAsync(bool isHeld, LostAddresses lost)
    {
        var activated = ActivatedSockets.Adopt();
        if (activated.Count == 0)
            await FindAsync(lost);

        // Sockets from the service manager are its own responsibility.
        foreach (var endPoint in activated.Concat(_wanted.Values))
            Listen(endPoint, lost, isHeld);
    }

    /// <summary>Permanently closes these listeners. Connected clients stay.</summary>
    /// <param name="leave">Another process continues to use the sockets.</param>
    internal Task CloseAsync(Func<Listener, bool> which, bool leave) =>
        _turn.RunAsync(async () =>
        {
            foreach (var (name, listener) in _open.Where(opened => which(opened.Listener)))
            {
                _wanted.Remove(name);
                await (leave ? listener.LeaveAsync() : listener.UnbindAsync());
            }

            // Missing addresses are not tried again either.
            foreach (var name in _wanted.Keys.Except(_open.Select(opened => opened.Name)).ToArray())
                _wanted.Remove(name);
            _lacksNames = false;
        });

    /// <summary>Opens missing listeners.</summary>
    internal Task MendAsync() =>
        _turn.RunAsync(async () =>
        {
            LostAddresses lost = new(isStrict: false, isTakeover: false, _ => { })
            {
                Problems = log.Problems,
                IsUp = true,
            };
            if (_lacksNames)
                await FindAsync(lost);
            await CloseWithoutFileAsync();
            foreach (var name in _wanted.Keys.Except(_open.Select(opened => opened.Name)).ToArray())
                Listen(_wanted[name], lost, isHeld: false);
        });

    /// <summary>
    /// Closes a Unix socket whose file is gone, as no client can connect any more. The file has to be missing twice,
    /// because a process that was taken over removes it at its end, and it is then restored.
    /// </summary>
    private async Task CloseWithoutFileAsync()
    {
        foreach (var (name, listener) in _open)
        {
            if (!_wanted.ContainsKey(name) || !LacksFile(listener))
            {
                _withoutFile.Remove(name);
            }
            else if (!_withoutFile.Add(name))
            {
                log.Warn($"{name} was deleted, recreating it");
                await listener.LeaveAsync();
                Volatile.Write(ref _open, [.. _open.Where(other => other.Listener != listener)]);
                _withoutFile.Remove(name);
            }
        }
    }

    private async Task FindAsync(LostAddresses lost)
    {
        foreach (var endPoint in await ListenAddresses.OfAsync(settings(), lost))
            _wanted.TryAdd(InheritedSockets.Name(endPoint), endPoint);
        _lacksNames = lost.LacksNames;
    }

    /// <summary>A listener is missing, or has a file that may be missing.</summary>
    internal bool MayLack =>
        _lacksNames
        || _wanted.Count > _open.Length
        || Array.Exists(_open, opened => opened.Listener.LocalEndPoint is UnixDomainSocketEndPoint);

    internal static bool LacksFile(Listener listener) =>
        listener.LocalEndPoint is UnixDomainSocketEndPoint endPoint
        && endPoint.ToString() is { Length: > 0 } path
        && path[0] is not ('\0' or '@')
        && !File.Exists(path);

    private void Listen(EndPoint endPoint, LostAddresses lost, bool isHeld)
    {
        try
        {
            var options = InheritedSockets.Apply(endPoint, Pooler.ListenOptions(settings())) with
            {
                IsHeld = isHeld,
                UsesReserve = endPoint is UnixDomainSocketEndPoint,
            };
            var listener = transport.Listen(endPoint, options, accept);
            var name = InheritedSockets.Name(endPoint);
            Volatile.Write(ref _open, [.. _open, new Opened(name, listener)]);
            _ = log.Problems.End(ProblemKind.Listen, name);
            log.Listening($"{listener.LocalEndPoint}");
        }
        catch (SocketException exception)
        {
            lost.Add(endPoint, exception);
        }
    }

    /// <param name="Name">The name of the configured address. The operating system may have chosen the port.</param>
    private readonly record struct Opened(string Name, Listener Listener);
}
