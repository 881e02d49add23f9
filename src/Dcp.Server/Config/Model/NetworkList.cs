using System.Net;
using System.Net.Sockets;

namespace Dcp.Server.Config;

/// <summary>
/// IP addresses and networks as written, separated by commas. Lists are compared by their text. Immutable.
/// </summary>
public sealed class NetworkList : IEquatable<NetworkList>
{
    private NetworkList(string text, IReadOnlyList<IPNetwork> networks)
    {
        Text = text;
        Networks = networks;
    }

    public static NetworkList Empty { get; } = new("", []);

    public string Text { get; }

    public IReadOnlyList<IPNetwork> Networks { get; }

    /// <summary>Returns null if an item is neither an address nor a network.</summary>
    public static NetworkList? Parse(string text)
    {
        List<IPNetwork> networks = [];
        foreach (var name in new NameList(text).Names)
        {
            if (IPNetwork.TryParse(name, out var network))
                networks.Add(network);
            else if (IPAddress.TryParse(name, out var address))
                networks.Add(new IPNetwork(address, address.AddressFamily == AddressFamily.InterNetwork ? 32 : 128));
            else
                return null;
        }

        return new NetworkList(text, networks);
    }

    public bool Contains(IPAddress address)
    {
        if (address.IsIPv4MappedToIPv6)
            address = address.MapToIPv4();
        foreach (var network in Networks)
        {
            if (network.Contains(address))
                return true;
        }

        return false;
    }

    public bool Equals(NetworkList? other) => other is not null && other.Text == Text;

    public override bool Equals(object? obj) => Equals(obj as NetworkList);

    public override int GetHashCode() => Text.GetHashCode(StringComparison.Ordinal);

    public override string ToString() => Text;
}
