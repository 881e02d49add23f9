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
    private static readonly TimeSpan s_each = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The hosts in the order in which they are tried. The server's own host comes first, unless it accepts no new
    /// connections.
    /// </summary>
    internal static IReadOnlyList<(Target Target, EndPoint EndPoint)> Of(ServerConnection server)
    {
        var own = (server.Target!, server.EndPoint!);
        if (!server.Dialect.ForwardsCancelRequests)
            return [own];
        var isOpen = server.Member is { IsOpen: true };
        List<(Target, EndPoint)> route = isOpen ? [own] : [];
        foreach (var member in server.Pool.Set.TargetsOf(server.Pool.Database).Members.OrderBy(member => member.Active))
        {
            if (member is { IsOpen: true, EndPoint: { } endPoint } && !endPoint.Equals(server.EndPoint))
                route.Add((member.Entry.Target, endPoint));
        }

        if (!isOpen)
            route.Add(own);
        return route;
    }

    internal static TimeSpan Share(TimeSpan limit, int places) => places > 1 && limit > s_each ? s_each : limit;
}
