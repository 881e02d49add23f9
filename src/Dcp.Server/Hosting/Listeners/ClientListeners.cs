using System.Net;
using System.Net.Sockets;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Takeover;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Hosting;

/// <summary>
/// The listeners for <c>listen_addr</c> and the Unix socket. An address that is not available at the start is tried
/// again until it is. A Unix socket whose file was deleted gets a new one. Any thread.
/// </summary>
internal sealed class ClientListeners(
    Transport transport,
    PoolerLog log,
    Func<PoolerSettings> getSettings,
    Action<Connection> onAccept
)
{
    /// <summary>Only one caller at a time opens or closes listeners.</summary>
    private readonly SerialQueue _queue = new();
    private readonly Dictionary<string, EndPoint> _desiredEndPoints = [];
    private readonly HashSet<string> _unlinkedSocketNames = [];
    private OpenListener[] _openListeners = [];
    private Dictionary<string, string[]> _addressesOfName = [];
    private bool _hasUnresolvedNames;

    internal IEnumerable<Listener> All => Volatile.Read(ref _openListeners).Select(entry => entry.Listener);

    /// <param name="startsPaused">The listeners accept no clients before <see cref="Listener.Start"/>.</param>
    /// <exception cref="SocketException">A required address is not available.</exception>
    internal async Task StartAsync(bool startsPaused, ListenFailures failures)
    {
        var activatedEndPoints = ActivatedSockets.Adopt();
        if (activatedEndPoints.Count == 0)
            await ResolveAsync(failures);

        // Sockets from the service manager are not repaired by dcp.
        foreach (var endPoint in activatedEndPoints.Concat(_desiredEndPoints.Values))
            Listen(endPoint, failures, startsPaused);
    }

    /// <summary>Permanently closes these listeners. Connected clients stay.</summary>
    /// <param name="keepSockets">Another process continues to use the sockets.</param>
    internal Task CloseAsync(Func<Listener, bool> filter, bool keepSockets) =>
        _queue.RunAsync(async () =>
        {
            foreach (var (name, listener) in _openListeners.Where(entry => filter(entry.Listener)))
            {
                _desiredEndPoints.Remove(name);
                await (keepSockets ? listener.HandOffAsync() : listener.UnbindAsync());
            }

            // Missing addresses are not tried again either.
            foreach (var name in _desiredEndPoints.Keys.Except(_openListeners.Select(entry => entry.Name)).ToArray())
                _desiredEndPoints.Remove(name);
            _hasUnresolvedNames = false;
        });

    /// <summary>Opens missing listeners.</summary>
    internal Task RepairAsync() =>
        _queue.RunAsync(async () =>
        {
            ListenFailures failures = new(isStrict: false, isTakeover: false, _ => { })
            {
                Problems = log.Problems,
                IsRunning = true,
                AddressesOfName = _addressesOfName,
            };
            if (_hasUnresolvedNames)
                await ResolveAsync(failures);
            await CloseUnlinkedAsync();
            foreach (var name in _desiredEndPoints.Keys.Except(_openListeners.Select(entry => entry.Name)).ToArray())
                Listen(_desiredEndPoints[name], failures, startsPaused: false);
        });

    /// <summary>
    /// Closes a Unix socket whose file is gone, as no client can connect any more. The file has to be missing at two
    /// checks in a row, because a process that was taken over removes the file when it exits, and the file is then
    /// restored.
    /// </summary>
    private async Task CloseUnlinkedAsync()
    {
        foreach (var (name, listener) in _openListeners)
        {
            if (!_desiredEndPoints.ContainsKey(name) || !IsUnlinked(listener))
            {
                _unlinkedSocketNames.Remove(name);
            }
            else if (!_unlinkedSocketNames.Add(name))
            {
                log.Warn($"{name} was deleted, recreating it");
                await listener.HandOffAsync();
                Volatile.Write(ref _openListeners, [.. _openListeners.Where(other => other.Listener != listener)]);
                _unlinkedSocketNames.Remove(name);
            }
        }
    }

    private async Task ResolveAsync(ListenFailures failures)
    {
        foreach (var endPoint in await ListenAddresses.GetEndPointsAsync(getSettings(), failures))
            _desiredEndPoints.TryAdd(InheritedSockets.GetKey(endPoint), endPoint);
        _addressesOfName = failures.AddressesOfName;
        _hasUnresolvedNames = failures.HasUnresolvedNames;
    }

    /// <summary>A listener is missing, or has a file that may be missing.</summary>
    internal bool MayNeedRepair =>
        _hasUnresolvedNames
        || _desiredEndPoints.Count > _openListeners.Length
        || Array.Exists(_openListeners, entry => entry.Listener.LocalEndPoint is UnixDomainSocketEndPoint);

    internal static bool IsUnlinked(Listener listener) =>
        listener.LocalEndPoint is UnixDomainSocketEndPoint endPoint
        && endPoint.ToString() is { Length: > 0 } path
        && path[0] is not ('\0' or '@')
        && !File.Exists(path);

    private void Listen(EndPoint endPoint, ListenFailures failures, bool startsPaused)
    {
        try
        {
            var options = InheritedSockets.Apply(endPoint, ClientListenSettings.From(getSettings())) with
            {
                StartsPaused = startsPaused,
                UsesDescriptorReserve = endPoint is UnixDomainSocketEndPoint,
            };
            var listener = transport.Listen(endPoint, options, onAccept);
            var name = InheritedSockets.GetKey(endPoint);
            Volatile.Write(ref _openListeners, [.. _openListeners, new OpenListener(name, listener)]);
            _ = log.Problems.Resolve(ProblemKind.Listen, name);
            log.Listening($"{listener.LocalEndPoint}");
        }
        catch (SocketException exception)
        {
            failures.Add(endPoint, exception);
        }
    }

    /// <param name="Name">The name of the configured address. The operating system may have chosen the port.</param>
    private readonly record struct OpenListener(string Name, Listener Listener);
}
