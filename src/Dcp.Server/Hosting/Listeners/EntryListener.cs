using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Frontends;
using Dcp.Server.Session;

namespace Dcp.Server.Hosting;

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

    public ListenSettings ListenOptions => Pooler.GetListenOptions(host.Settings);

    public List<Listener> Listeners { get; } = [];

    public void Accept(Connection connection) =>
        host.Accept(connection, _findEntry ??= databaseName => CurrentEntryAddress.Find(databaseName));
}
