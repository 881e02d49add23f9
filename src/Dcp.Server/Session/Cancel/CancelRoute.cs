using System.Net;
using Dcp.Server.Config;
using Dcp.Server.Pools;

namespace Dcp.Server.Session;

/// <summary>
/// The hosts to which a cancel request may be sent. PostgreSQL accepts it only on the host that runs the query. A
/// CockroachDB key contains the id of its node, and every node passes a request on, so it does not matter if one of
/// them is unreachable.
/// </summary>
internal static class CancelRoute
{
    /// <summary>Time for each of several nodes, so that one that does not answer leaves time for the next.</summary>
    private static readonly TimeSpan s_perHostTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The hosts in the order in which they are tried. The server's own host comes first, unless it accepts no new
    /// connections.
    /// </summary>
    internal static IReadOnlyList<(Target Target, EndPoint EndPoint)> GetHosts(ServerConnection server)
    {
        var serverHost = (server.Target!, server.EndPoint!);
        if (!server.Dialect.ForwardsCancelRequests)
            return [serverHost];
        var isServerHostAvailable = server.TargetState is { IsAvailable: true };
        List<(Target, EndPoint)> hosts = isServerHostAvailable ? [serverHost] : [];
        foreach (
            var targetState in server
                .Pool.PoolSet.GetTargets(server.Pool.Database)
                .Members.OrderBy(targetState => targetState.ConnectionCount)
        )
        {
            if (targetState is { IsAvailable: true, EndPoint: { } endPoint } && !endPoint.Equals(server.EndPoint))
                hosts.Add((targetState.Entry.Target, endPoint));
        }

        if (!isServerHostAvailable)
            hosts.Add(serverHost);
        return hosts;
    }

    internal static TimeSpan GetHostTimeout(TimeSpan timeout, int hostCount) =>
        hostCount > 1 && timeout > s_perHostTimeout ? s_perHostTimeout : timeout;
}
