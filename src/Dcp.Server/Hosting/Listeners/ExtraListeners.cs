using System.Net;
using System.Net.Sockets;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Frontends;
using Dcp.Server.Session;
using Dcp.Server.Takeover;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Hosting;

/// <summary>
/// Opens and closes the listeners of frontends, and of databases with addresses of their own. An address that is not
/// available is tried again until it is. Any thread.
/// </summary>
internal sealed class ExtraListeners(Transport transport, FrontendSet frontends, SessionHost host)
{
    /// <summary>Only one caller at a time opens or closes listeners.</summary>
    private readonly SerialQueue _queue = new();
    private HashSet<string> _missingAddresses = [];
    private HashSet<Listener> _unlinkedListeners = [];
    private bool _isClosed;
    private volatile EntryListener[] _entryListeners = [];

    private PoolerLog Log => host.Log;

    private IEnumerable<IListenerOwner> Owners => frontends.All.Concat<IListenerOwner>(_entryListeners);

    internal IEnumerable<Listener> All => Owners.SelectMany(owner => owner.Listeners);

    /// <summary>Returns true if dcp listens on this address from a [databases] entry.</summary>
    internal bool IsOpen(BindAddress address) =>
        Array.Exists(_entryListeners, entry => entry.Address == address && entry.Listeners.Count > 0);

    /// <summary>Opens the listeners of all owners.</summary>
    /// <param name="startsPaused">The listeners accept no clients before <see cref="Listener.Start"/>.</param>
    /// <param name="failures">Receives the addresses that are not available.</param>
    internal async Task StartAsync(DcpConfig config, bool startsPaused, ListenFailures failures)
    {
        Apply(config);
        var earlierMissingCount = failures.MissingAddresses.Count;
        foreach (var owner in Owners)
        {
            foreach (var endPoint in await ResolveAsync(owner.Title, owner.Binds, failures))
                Open(owner, endPoint, failures, startsPaused);
        }

        _missingAddresses = [.. failures.MissingAddresses.Skip(earlierMissingCount)];
    }

    /// <summary>
    /// Applies a changed configuration: opens new addresses and closes removed ones. An address that is not available
    /// is logged, and the others are used.
    /// </summary>
    internal Task ConfigureAsync(DcpConfig config) =>
        _queue.RunAsync(() => OpenMissingAsync(Log.Error, [.. Apply(config)]));

    /// <summary>Changes the options of the listeners of [databases] entries. Frontends have their own.</summary>
    internal Task ReconfigureEntriesAsync(SocketSettings settings) =>
        _queue.RunAsync(() =>
        {
            foreach (var listener in _entryListeners.SelectMany(entry => entry.Listeners))
                listener.Reconfigure(settings);
            return Task.CompletedTask;
        });

    /// <summary>Opens listeners that were not available before, or whose files were deleted.</summary>
    internal Task RepairAsync() =>
        HasMissingAddresses || HasUnixSockets
            ? _queue.RunAsync(async () =>
            {
                if (await CloseUnlinkedAsync() || HasMissingAddresses)
                    await OpenMissingAsync(_ => { }, removedOwners: null);
            })
            : Task.CompletedTask;

    private bool HasMissingAddresses => Volatile.Read(ref _missingAddresses).Count > 0;

    /// <summary>There are Unix sockets, whose files may be deleted.</summary>
    internal bool HasUnixSockets { get; private set; }

    /// <summary>
    /// Closes Unix sockets whose files are gone, after two checks in a row, like <see cref="ClientListeners"/>. True
    /// if there were any.
    /// </summary>
    private async Task<bool> CloseUnlinkedAsync()
    {
        var previouslyUnlinked = _unlinkedListeners;
        _unlinkedListeners = [.. All.Where(ClientListeners.IsUnlinked)];
        var hasClosedAny = false;
        foreach (var owner in Owners)
        {
            foreach (
                var listener in owner
                    .Listeners.Where(item => _unlinkedListeners.Contains(item) && previouslyUnlinked.Contains(item))
                    .ToArray()
            )
            {
                Log.Warn($"{listener.LocalEndPoint} was deleted, recreating it");
                await listener.HandOffAsync();
                hasClosedAny = owner.Listeners.Remove(listener);
            }
        }

        return hasClosedAny;
    }

    /// <summary>Closes the listeners permanently. Connected clients stay.</summary>
    internal Task UnbindAsync() => CloseAllAsync(listener => listener.UnbindAsync());

    /// <summary>Like <see cref="UnbindAsync"/>, but another process continues to use the sockets.</summary>
    internal Task DetachAsync() => CloseAllAsync(listener => listener.HandOffAsync());

    private Task CloseAllAsync(Func<Listener, ValueTask> close) =>
        _queue.RunAsync(async () =>
        {
            (_missingAddresses, _isClosed) = ([], true);
            foreach (var owner in Owners)
            {
                foreach (var listener in owner.Listeners.ToArray())
                    await close(listener);
                owner.Listeners.Clear();
            }
        });

    /// <summary>The endpoints of addresses, with names resolved.</summary>
    /// <param name="title">The owner of the addresses, for messages.</param>
    /// <param name="failures">Receives names that cannot be resolved.</param>
    internal static async Task<IReadOnlyList<EndPoint>> ResolveAsync(
        string title,
        IReadOnlyList<BindAddress> binds,
        ListenFailures failures
    )
    {
        List<EndPoint> endPoints = [];
        foreach (var bind in binds)
        {
            if (Target.FromSocketPath(bind.Host).SocketEndPoint is { } unixEndPoint)
                endPoints.Add(unixEndPoint);
            else if (bind.Host == "*")
                endPoints.AddRange(
                    ListenAddresses.WildcardAddresses.Select(wildcard => new IPEndPoint(wildcard, bind.Port))
                );
            else if (IPAddress.TryParse(bind.Host, out var address))
                endPoints.Add(new IPEndPoint(address, bind.Port));
            else
                endPoints.AddRange(
                    (await ResolveAsync(title, bind, failures)).Select(resolved => new IPEndPoint(resolved, bind.Port))
                );
        }

        return endPoints;
    }

    private static async Task<IPAddress[]> ResolveAsync(string title, BindAddress bind, ListenFailures failures)
    {
        try
        {
            var addresses = await NameLookup.GetAddressesAsync(bind.Host);
            failures.OnResolved(addresses, bind.Port);
            return addresses;
        }
        catch (SocketException exception)
        {
            failures.AddUnresolvedName(exception, $"{bind}", $"{title} cannot listen on {bind}: {exception.Message}");
            return [];
        }
    }

    /// <summary>Applies a configuration, and returns the owners that it no longer has.</summary>
    private IEnumerable<IListenerOwner> Apply(DcpConfig config)
    {
        _ = Log.WatchAsync(OwnNameCheck.LogAsync(config, Log), "host name");
        var (_, removedFrontends) = frontends.Configure(config.Frontends);
        var oldListeners = _entryListeners.ToDictionary(entry => entry.Address);
        _entryListeners =
        [
            .. config.EntryListenAddresses.Values.Select(entryAddress =>
                oldListeners.Remove(entryAddress.Address, out var existing)
                    ? existing
                    : new EntryListener(entryAddress, host)
            ),
        ];
        return removedFrontends.Concat<IListenerOwner>(oldListeners.Values);
    }

    /// <param name="removedOwners">Owners that a new configuration no longer has; null if it has not changed.</param>
    private async Task OpenMissingAsync(Action<string> warn, IReadOnlyList<IListenerOwner>? removedOwners)
    {
        if (_isClosed)
            return;
        HashSet<string> missingAddresses = [];
        List<(IListenerOwner Owner, IReadOnlyList<EndPoint> Desired, ListenFailures Failures)> resolvedOwners = [];
        foreach (var owner in Owners)
        {
            ListenFailures failures = new(isStrict: false, isTakeover: false, warn)
            {
                Problems = Log.Problems,
                IsRunning = true,
            };
            resolvedOwners.Add((owner, await ResolveAsync(owner.Title, owner.Binds, failures), failures));
        }

        if (removedOwners is not null)
        {
            HashSet<EndPoint> allEndPoints = [.. resolvedOwners.SelectMany(item => item.Desired)];
            foreach (var owner in removedOwners)
                await CloseObsoleteAsync(owner, [], allEndPoints);
            foreach (var (owner, desired, _) in resolvedOwners.Where(item => !item.Failures.HasUnresolvedNames))
                await CloseObsoleteAsync(owner, desired, allEndPoints);
        }

        foreach (var (owner, desired, failures) in resolvedOwners)
        {
            foreach (var endPoint in desired.Except(owner.Listeners.Select(listener => listener.LocalEndPoint)))
                Open(owner, endPoint, failures);
            missingAddresses.UnionWith(failures.MissingAddresses);
        }

        // Addresses that are no longer configured do not count as problems.
        foreach (var name in _missingAddresses.Except(missingAddresses))
            _ = Log.Problems.Resolve(ProblemKind.Listen, name);
        _missingAddresses = missingAddresses;
    }

    /// <summary>Closes the listeners of an owner at addresses that it no longer has.</summary>
    /// <param name="allEndPoints">The addresses of all owners. One of them may get the address now.</param>
    private static async Task CloseObsoleteAsync(
        IListenerOwner owner,
        IReadOnlyList<EndPoint> desired,
        HashSet<EndPoint> allEndPoints
    )
    {
        foreach (var listener in owner.Listeners.Where(item => !desired.Contains(item.LocalEndPoint)).ToArray())
        {
            await (
                allEndPoints.Contains(listener.LocalEndPoint)
                    ? InheritedSockets.LeaveOpenAsync(listener)
                    : listener.UnbindAsync()
            );
            owner.Listeners.Remove(listener);
        }
    }

    private void Open(IListenerOwner owner, EndPoint endPoint, ListenFailures failures, bool startsPaused = false)
    {
        try
        {
            var settings = InheritedSockets.Apply(endPoint, owner.ListenOptions) with { StartsPaused = startsPaused };
            var listener = transport.Listen(endPoint, settings, owner.Accept);
            _ = Log.Problems.Resolve(ProblemKind.Listen, InheritedSockets.GetKey(endPoint));
            owner.Listeners.Add(listener);
            HasUnixSockets |= endPoint is UnixDomainSocketEndPoint;
            Log.Listening($"{listener.LocalEndPoint} ({owner.Title.Replace("\"", "", StringComparison.Ordinal)})");
        }
        catch (SocketException exception)
        {
            failures.Add(endPoint, exception, $"{owner.Title} ");
        }
    }
}

/// <summary>
/// Owns the listener of a dedicated address of [databases] entries. Its listener stays open while any entry names the
/// address, so a reload can move it from one entry to another without losing a client.
/// </summary>
internal sealed class EntryListener(EntryAddress entryAddress, SessionHost host) : IListenerOwner
{
    /// <summary>
    /// The address as last configured, so that a client accepted just before its removal still gets its entry.
    /// </summary>
    private EntryAddress _lastEntryAddress = entryAddress;
    private Func<string, string?>? _findEntry;

    internal BindAddress Address { get; } = entryAddress.Address;

    public string Title => CurrentEntryAddress.Title;

    private EntryAddress CurrentEntryAddress =>
        host.Registry.Config.EntryListenAddresses.TryGetValue(Address, out var current)
            ? _lastEntryAddress = current
            : _lastEntryAddress;

    public IReadOnlyList<BindAddress> Binds => [Address];

    public ListenSettings ListenOptions => ClientListenSettings.From(host.Settings);

    public List<Listener> Listeners { get; } = [];

    public void Accept(Connection connection) =>
        host.Accept(connection, _findEntry ??= databaseName => CurrentEntryAddress.Find(databaseName));
}
