using System.Net;
using System.Net.Sockets;
using Dcp.Client;
using Dcp.Server.Config;

namespace Dcp.Server.Admin;

/// <summary>The psql command that connects a user of this host to a database through dcp.</summary>
internal static class ConnectHint
{
    /// <summary>Null if there is no database, or no address for clients.</summary>
    /// <param name="endPoints">The addresses that dcp listens on now, in the order of the file.</param>
    internal static string? FormatCommand(DcpConfig config, IReadOnlyList<EndPoint> endPoints)
    {
        var databaseName = config.Databases.Values.OrderBy(entry => entry.At.Line).FirstOrDefault()?.Name;
        if ((databaseName is null && config.FallbackEntry is null) || ChooseHost(config, endPoints) is not { } host)
            return null;
        return $"psql -h {host} -p {config.Pooler.ListenPort} -U USER {Shell.QuoteIfNeeded(databaseName ?? "DATABASE")}";
    }

    private static string? ChooseHost(DcpConfig config, IReadOnlyList<EndPoint> endPoints)
    {
        foreach (var endPoint in endPoints)
        {
            if (endPoint is IPEndPoint { Address: var address })
                return address.Equals(IPAddress.Any) ? "127.0.0.1"
                    : address.Equals(IPAddress.IPv6Any) ? "localhost"
                    : address.ToString();
        }

        if (!endPoints.Any(endPoint => endPoint is UnixDomainSocketEndPoint))
            return null;
        var directory = config.Pooler.UnixSocketDir;
        var isAbstract = directory.StartsWith('@');
        return Shell.QuoteIfNeeded(isAbstract ? directory : Path.GetFullPath(directory));
    }
}
