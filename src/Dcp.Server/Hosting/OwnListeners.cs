using System.Net;
using System.Net.Sockets;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Frontends;
using Dcp.Server.Metrics;
using Dcp.Server.Session;
using Dcp.Server.Targets;

namespace Dcp.Server.Hosting;

/// <summary>
/// Opens and closes the listeners of frontends, and of databases with addresses of their own. An address that is not
/// available is tried again until it is. Any thread.
/// </summary>
internal sealed class OwnListeners(Transport transport, FrontendSet frontends, SessionHost host)
{
    /// <summary>Only one caller at a time opens or closes listeners.</summary>
    private readonly OneByOne _turn = new();
    private HashSet<string> _missing = [];
    private HashSet<Listener> _withoutFile = [];
    private bool _hasEnded;
    private volatile EntryListener[] _entries = [];

    private PoolerLog Log => host.Log;

    private IEnumerable<IAddressOwner> Owners => frontends.All.Concat<IAddressOwner>(_entries);

    internal IEnumerable<Listener> All => Owners.SelectMany(owner => owner.Listeners);

    /// <summary>dcp listens on this address of entries.</summary>
    internal bool IsOpen(BindAddress address) =>
        Array.Exists(_entries, entry => entry.Address == address && entry.Listeners.Count > 0);

    /// <summary>Opens the listeners of all owners.</summary>
    /// <param name="isHeld">The listeners accept no clients before <see cref="Listener.Begin"/>.</param>
    /// <param name="lost">Receives the addresses that are not available.</param>
    internal async Task StartAsync(DcpConfig config, bool isHeld, LostAddresses lost)
    {
        Apply(config);
        var others = lost.Missing.Count;
        foreach (var owner in Owners)
        {
            foreach (var endPoint in await ResolveAsync(owner.Title, owner.Binds, lost))
                Open(owner, endPoint, lost, isHeld);
        }

        _missing = [.. lost.Missing.Skip(others)];
    }

    /// <summary>
    /// Applies a changed configuration: opens new addresses and closes removed ones. An address that is not available
    /// is logged, and the others are used.
    /// </summary>
    internal Task ConfigureAsync(DcpConfig config) =>
        _turn.RunAsync(() => OpenMissingAsync(Log.Error, [.. Apply(config)]));

    /// <summary>Opens listeners that were not available before, or whose files were deleted.</summary>
    internal Task MendAsync() =>
        LacksAny || HasFiles
            ? _turn.RunAsync(async () =>
            {
                if (await CloseWithoutFileAsync() || LacksAny)
                    await OpenMissingAsync(_ => { }, gone: null);
            })
            : Task.CompletedTask;

    private bool LacksAny => Volatile.Read(ref _missing).Count > 0;

    /// <summary>There are Unix sockets, whose files may be deleted.</summary>
    internal bool HasFiles { get; private set; }

    /// <summary>
    /// Closes Unix sockets whose files are gone, for the same reason and as late as <see cref="ClientListeners"/>. True
    /// if there were any.
    /// </summary>
    private async Task<bool> CloseWithoutFileAsync()
    {
        var before = _withoutFile;
        _withoutFile = [.. All.Where(ClientListeners.LacksFile)];
        var hasClosed = false;
        foreach (var owner in Owners)
        {
            foreach (
                var listener in owner
                    .Listeners.Where(one => _withoutFile.Contains(one) && before.Contains(one))
                    .ToArray()
            )
            {
                Log.Warn($"{listener.LocalEndPoint} was deleted, recreating it");
                await listener.LeaveAsync();
                hasClosed = owner.Listeners.Remove(listener);
            }
        }

        return hasClosed;
    }

    /// <summary>Closes the listeners permanently. Connected clients stay.</summary>
    internal Task UnbindAsync() => CloseAllAsync(listener => listener.UnbindAsync());

    /// <summary>Like <see cref="UnbindAsync"/>, but another process continues to use the sockets.</summary>
    internal Task LeaveAsync() => CloseAllAsync(listener => listener.LeaveAsync());

    private Task CloseAllAsync(Func<Listener, ValueTask> close) =>
        _turn.RunAsync(async () =>
        {
            (_missing, _hasEnded) = ([], true);
            foreach (var owner in Owners)
            {
                foreach (var listener in owner.Listeners.ToArray())
                    await close(listener);
                owner.Listeners.Clear();
            }
        });

    /// <summary>The endpoints of addresses, with names resolved.</summary>
    /// <param name="title">The owner of the addresses, for messages.</param>
    /// <param name="lost">Receives names that cannot be resolved.</param>
    internal static async Task<IReadOnlyList<EndPoint>> ResolveAsync(
        string title,
        IReadOnlyList<BindAddress> binds,
        LostAddresses lost
    )
    {
        List<EndPoint> endPoints = [];
        foreach (var bind in binds)
        {
            if (Target.AtPath(bind.Host).SocketEndPoint is { } socket)
                endPoints.Add(socket);
            else if (bind.Host == "*")
                endPoints.AddRange(ListenAddresses.Any.Select(any => new IPEndPoint(any, bind.Port)));
            else if (IPAddress.TryParse(bind.Host, out var address))
                endPoints.Add(new IPEndPoint(address, bind.Port));
            else
                endPoints.AddRange(
                    (await ResolveAsync(title, bind, lost)).Select(resolved => new IPEndPoint(resolved, bind.Port))
                );
        }

        return endPoints;
    }

    private static async Task<IPAddress[]> ResolveAsync(string title, BindAddress bind, LostAddresses lost)
    {
        try
        {
            return await NameLookup.AddressesAsync(bind.Host);
        }
        catch (SocketException exception)
        {
            lost.AddName(exception, $"{bind}", $"{title} cannot listen on {bind}: {exception.Message}");
            return [];
        }
    }

    /// <summary>Applies a configuration, and returns the owners that it no longer has.</summary>
    private IEnumerable<IAddressOwner> Apply(DcpConfig config)
    {
        var (_, removed) = frontends.Configure(config.Frontends);
        var before = _entries.ToDictionary(entry => entry.Address);
        _entries =
        [
            .. config.Addresses.Values.Select(names =>
                before.Remove(names.Address, out var kept) ? kept : new EntryListener(names, host)
            ),
        ];
        return removed.Concat<IAddressOwner>(before.Values);
    }

    /// <param name="gone">Owners that a new configuration no longer has; null if it has not changed.</param>
    private async Task OpenMissingAsync(Action<string> warn, IReadOnlyList<IAddressOwner>? gone)
    {
        if (_hasEnded)
            return;
        HashSet<string> missing = [];
        List<(IAddressOwner Owner, IReadOnlyList<EndPoint> Wanted, LostAddresses Lost)> all = [];
        foreach (var owner in Owners)
        {
            LostAddresses lost = new(isStrict: false, isTakeover: false, warn) { Problems = Log.Problems, IsUp = true };
            all.Add((owner, await ResolveAsync(owner.Title, owner.Binds, lost), lost));
        }

        if (gone is not null)
        {
            HashSet<EndPoint> kept = [.. all.SelectMany(one => one.Wanted)];
            foreach (var owner in gone)
                await CloseAsync(owner, [], kept);
            foreach (var (owner, wanted, _) in all.Where(one => !one.Lost.LacksNames))
                await CloseAsync(owner, wanted, kept);
        }

        foreach (var (owner, wanted, lost) in all)
        {
            foreach (var endPoint in wanted.Except(owner.Listeners.Select(listener => listener.LocalEndPoint)))
                Open(owner, endPoint, lost);
            missing.UnionWith(lost.Missing);
        }

        // Addresses that are no longer configured do not count as problems.
        foreach (var name in _missing.Except(missing))
            _ = Log.Problems.End(ProblemKind.Listen, name);
        _missing = missing;
    }

    /// <summary>Closes the listeners of an owner at addresses that it no longer has.</summary>
    /// <param name="kept">The addresses of all owners. One of them may get the address now.</param>
    private static async Task CloseAsync(IAddressOwner owner, IReadOnlyList<EndPoint> wanted, HashSet<EndPoint> kept)
    {
        foreach (var listener in owner.Listeners.Where(one => !wanted.Contains(one.LocalEndPoint)).ToArray())
        {
            await (
                kept.Contains(listener.LocalEndPoint)
                    ? InheritedSockets.LeaveOpenAsync(listener)
                    : listener.UnbindAsync()
            );
            owner.Listeners.Remove(listener);
        }
    }

    private void Open(IAddressOwner owner, EndPoint endPoint, LostAddresses lost, bool isHeld = false)
    {
        try
        {
            var settings = InheritedSockets.Apply(endPoint, owner.ListenOptions) with { IsHeld = isHeld };
            var listener = transport.Listen(endPoint, settings, owner.Accept);
            _ = Log.Problems.End(ProblemKind.Listen, InheritedSockets.Name(endPoint));
            owner.Listeners.Add(listener);
            HasFiles |= endPoint is UnixDomainSocketEndPoint;
            Log.Listening($"{listener.LocalEndPoint} ({owner.Title.Replace("\"", "", StringComparison.Ordinal)})");
        }
        catch (SocketException exception)
        {
            lost.Add(endPoint, exception, $"{owner.Title} ");
        }
    }
}
