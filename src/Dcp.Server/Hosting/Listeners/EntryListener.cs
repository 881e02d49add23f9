using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Frontends;
using Dcp.Server.Session;

namespace Dcp.Server.Hosting;

/// <summary>
/// An address that entries of [databases] have of their own. Its listener stays open while any entry names the address,
/// so a reload can move it from one entry to another without losing a client.
/// </summary>
internal sealed class EntryListener(EntryAddress names, SessionHost host) : IListenerOwner
{
    /// <summary>The last names of the address. A client that came just before its end still gets its entry.</summary>
    private EntryAddress _names = names;
    private Func<string, string?>? _findEntry;

    internal BindAddress Address { get; } = names.Address;

    public string Title => Names.Title;

    private EntryAddress Names =>
        host.Registry.Config.Addresses.TryGetValue(Address, out var now) ? _names = now : _names;

    public IReadOnlyList<BindAddress> Binds => [Address];

    public ListenSettings ListenOptions => Pooler.ListenOptions(host.Settings);

    public List<Listener> Listeners { get; } = [];

    public void Accept(Connection connection) =>
        host.Accept(connection, _findEntry ??= requested => Names.Find(requested));
}
