using System.Net;
using Dcp.Server.Frontends;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// A client behind a load balancer, which sends the client's own address in a PROXY header. dcp accepts a header only
/// from the balancers in accept_proxy_from, and requires one from them: otherwise, behind a balancer that sends none,
/// clients could send their own.
/// </summary>
internal static class ProxiedClient
{
    /// <summary>
    /// Reads the header if the peer is such a balancer. False: the session is over. A login without a header continues
    /// until its startup packet, when the client can read an error (<see cref="TryRejectMissingHeader"/>).
    /// </summary>
    internal static async ValueTask<bool> ReadHeaderAsync(ClientSession session)
    {
        var balancers = session.Host.Settings.AcceptProxyFrom;
        if (
            balancers.Networks.Count == 0
            || LoginRule.GetClientAddress(session) is not { } peer
            || !balancers.Contains(peer)
        )
            return true;
        var connection = session.Connection;
        while (true)
        {
            if (!ProxyHeader.TryRead(connection.Input, out var length, out var addresses))
            {
                if (ProxyHeader.HasSignature(connection.Input))
                    return Reject(session, CloseReason.ProxyHeaderInvalid);
                session.SetIdentity(session.Identity with { LacksProxyHeader = true });
                return true;
            }

            if (length > 0)
            {
                connection.Consume(length);
                // A header without an address is the balancer's own, for example of a health check.
                if (addresses.Source is { } clientAddress)
                    connection.SetProxiedClient(clientAddress);
                return true;
            }

            if (!connection.IsAlive && !connection.Input.IsEmpty)
                return Reject(session, CloseReason.ProxyHeaderIncomplete);
            if (!await session.WaitForEventAsync())
                return false;
        }
    }

    /// <summary>
    /// Refuses a startup packet that came without a header, or from an unknown address. True: the session is over.
    /// </summary>
    internal static bool TryRejectMissingHeader(ClientSession session)
    {
        if (EndIfConnectionLost(session))
            return true;
        if (!session.Identity.LacksProxyHeader)
            return false;
        session.Host.Log.LoginFailed(
            session.LogName,
            $"connections from {LoginRule.GetClientAddress(session)} must begin with a PROXY header (accept_proxy_from)"
        );
        session.Fail(SqlState.InvalidAuthorization, "login rejected");
        return true;
    }

    /// <summary>
    /// Refuses a header from an address that may not send one. True: there was one, and the session is over.
    /// </summary>
    internal static bool TryRejectUntrustedHeader(ClientSession session)
    {
        if (!ProxyHeader.HasSignature(session.Connection.Input))
            return false;
        if (!EndIfConnectionLost(session))
            Reject(session, CloseReason.ProxyNotAllowed.Format(LoginRule.GetClientAddress(session)));
        return true;
    }

    /// <summary>
    /// Ends a session whose TCP connection was reset before dcp asked for its address, as with HAProxy's health checks.
    /// The kernel still has its bytes but no address, so rules would mistake it for a client of a Unix socket.
    /// </summary>
    private static bool EndIfConnectionLost(ClientSession session)
    {
        if (session.Connection is not { RemoteEndPoint: null, LocalEndPoint: IPEndPoint })
            return false;
        session.Finish(CloseReason.ClientLost);
        return true;
    }

    private static bool Reject(ClientSession session, CloseReason reason)
    {
        session.Host.Log.LoginFailed(session.LogName, reason.Text);
        return session.Finish(reason);
    }
}
