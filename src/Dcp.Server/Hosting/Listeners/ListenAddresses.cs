using System.Net;
using System.Net.Sockets;
using Dcp.Client;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Frontends;
using Dcp.Server.Targets;

namespace Dcp.Server.Hosting;

/// <param name="At">Its place in the file.</param>
/// <param name="GetSettings">How to listen. Throws if the group of Unix sockets does not exist.</param>
/// <param name="ResolveEndPointsAsync">Resolves its addresses, and reports names that cannot be resolved as
/// failures.</param>
internal sealed record ListenSource(
    Position At,
    Func<ListenSettings> GetSettings,
    Func<ListenFailures, Task<IReadOnlyList<EndPoint>>> ResolveEndPointsAsync
);

/// <summary>Finds the addresses to listen on.</summary>
internal static class ListenAddresses
{
    /// <summary>The sources of listen addresses: dcp itself, frontends, and databases with their own.</summary>
    internal static IEnumerable<ListenSource> GetSources(DcpConfig config)
    {
        yield return new ListenSource(GetPosition(config), GetDefaultSettings, failures =>
            GetEndPointsAsync(config.Pooler, failures)
        );
        foreach (var frontend in config.Frontends)
            yield return new ListenSource(
                frontend.At,
                () => Frontend.GetListenOptions(frontend),
                failures => ExtraListeners.ResolveAsync(Frontend.FormatTitle(frontend), frontend.Binds, failures)
            );
        foreach (var (bind, entryAddress) in config.EntryListenAddresses)
            yield return new ListenSource(entryAddress.Entries[0].At, GetDefaultSettings, failures =>
                ExtraListeners.ResolveAsync(entryAddress.Title, [bind], failures)
            );

        ListenSettings GetDefaultSettings() => ClientListenSettings.From(config.Pooler);
    }

    /// <summary>The place of listen_addr in the file.</summary>
    internal static Position GetPosition(DcpConfig config) =>
        config.SettingPositions.GetValueOrDefault("listen_addr", new Position(config.Pooler.ConfFile ?? "", 0));

    /// <summary>The addresses for <c>*</c>. A host may have no IPv6.</summary>
    internal static IReadOnlyList<IPAddress> WildcardAddresses { get; } =
        Socket.OSSupportsIPv6 ? [IPAddress.Any, IPAddress.IPv6Any] : [IPAddress.Any];

    /// <summary>The addresses of listen_addr, listen_port and unix_socket_dir.</summary>
    /// <param name="failures">Receives names that cannot be resolved, and addresses that occur twice.</param>
    internal static async Task<IReadOnlyList<EndPoint>> GetEndPointsAsync(
        PoolerSettings settings,
        ListenFailures failures
    )
    {
        List<EndPoint> endPoints = [];
        foreach (var name in settings.ListenAddr.Names)
        {
            if (name == "*")
            {
                foreach (var wildcard in WildcardAddresses)
                    Add(name, wildcard);
            }
            else if (IPAddress.TryParse(name, out var address))
            {
                Add(name, address);
            }
            else
            {
                IPAddress[] addresses = [.. await ResolveAsync(name, failures)];
                failures.OnResolved(addresses, settings.ListenPort);
                foreach (var resolved in addresses)
                    Add(name, resolved);
            }
        }

        if (settings.UnixSocketDir.Length > 0)
        {
            var path = Target.GetSocketPath(settings.UnixSocketDir, settings.ListenPort);
            endPoints.Add(SimpleQuerySettings.CreateUnixEndPoint(path));
        }

        return endPoints;

        void Add(string name, IPAddress address)
        {
            IPEndPoint endPoint = new(address, settings.ListenPort);
            if (endPoints.Contains(endPoint))
                failures.Add(SocketError.AddressAlreadyInUse, $"listen_addr \"{name}\": {endPoint} is listed twice");
            else
                endPoints.Add(endPoint);
        }
    }

    /// <summary>
    /// The reason why an address is not available. For a Unix socket without its directory, the system's own error
    /// would mention a wrong address.
    /// </summary>
    internal static string DescribeFailure(EndPoint endPoint, SocketException exception) =>
        endPoint is UnixDomainSocketEndPoint
        && Path.GetDirectoryName(endPoint.ToString()) is { Length: > 0 } directory
        && !Directory.Exists(directory)
            ? $"directory {directory} does not exist"
            : exception.Message;

    private static async Task<IEnumerable<IPAddress>> ResolveAsync(string name, ListenFailures failures)
    {
        try
        {
            return await NameLookup.GetAddressesAsync(name);
        }
        catch (SocketException exception)
        {
            failures.AddUnresolvedName(exception, name, $"listen_addr \"{name}\": {exception.Message}");
            return [];
        }
    }
}
