using System.Net;
using System.Net.Sockets;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Frontends;
using Dcp.Server.Session;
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

    /// <summary>Opens listeners that were not available before, or whose files were deleted.</summary>
    internal Task RepairAsync() =>
        HasMissing || HasUnixSockets
            ? _queue.RunAsync(async () =>
            {
                if (await CloseUnlinkedAsync() || HasMissing)
                    await OpenMissingAsync(_ => { }, removedOwners: null);
            })
            : Task.CompletedTask;

    private bool HasMissing => Volatile.Read(ref _missingAddresses).Count > 0;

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
        var hasClosed = false;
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
                hasClosed = owner.Listeners.Remove(listener);
            }
        }

        return hasClosed;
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
            if (Target.FromSocketPath(bind.Host).SocketEndPoint is { } socket)
                endPoints.Add(socket);
            else if (bind.Host == "*")
                endPoints.AddRange(ListenAddresses.WildcardAddresses.Select(any => new IPEndPoint(any, bind.Port)));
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
            return await NameLookup.GetAddressesAsync(bind.Host);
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
        var (_, removed) = frontends.Configure(config.Frontends);
        var before = _entryListeners.ToDictionary(entry => entry.Address);
        _entryListeners =
        [
            .. config.Addresses.Values.Select(names =>
                before.Remove(names.Address, out var kept) ? kept : new EntryListener(names, host)
            ),
        ];
        return removed.Concat<IListenerOwner>(before.Values);
    }

    /// <param name="removedOwners">Owners that a new configuration no longer has; null if it has not changed.</param>
    private async Task OpenMissingAsync(Action<string> warn, IReadOnlyList<IListenerOwner>? removedOwners)
    {
        if (_isClosed)
            return;
        HashSet<string> missing = [];
        List<(IListenerOwner Owner, IReadOnlyList<EndPoint> Wanted, ListenFailures Lost)> all = [];
        foreach (var owner in Owners)
        {
            ListenFailures failures = new(isStrict: false, isTakeover: false, warn)
            {
                Problems = Log.Problems,
                IsRunning = true,
            };
            all.Add((owner, await ResolveAsync(owner.Title, owner.Binds, failures), failures));
        }

        if (removedOwners is not null)
        {
            HashSet<EndPoint> allEndPoints = [.. all.SelectMany(item => item.Wanted)];
            foreach (var owner in removedOwners)
                await CloseAsync(owner, [], allEndPoints);
            foreach (var (owner, desired, _) in all.Where(item => !item.Lost.HasUnresolvedNames))
                await CloseAsync(owner, desired, allEndPoints);
        }

        foreach (var (owner, desired, failures) in all)
        {
            foreach (var endPoint in desired.Except(owner.Listeners.Select(listener => listener.LocalEndPoint)))
                Open(owner, endPoint, failures);
            missing.UnionWith(failures.MissingAddresses);
        }

        // Addresses that are no longer configured do not count as problems.
        foreach (var name in _missingAddresses.Except(missing))
            _ = Log.Problems.Resolve(ProblemKind.Listen, name);
        _missingAddresses = missing;
    }

    /// <summary>Closes the listeners of an owner at addresses that it no longer has.</summary>
    /// <param name="allEndPoints">The addresses of all owners. One of them may get the address now.</param>
    private static async Task CloseAsync(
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
