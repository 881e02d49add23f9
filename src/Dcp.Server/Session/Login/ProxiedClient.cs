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
    /// Reads the header if the peer is such a balancer. A login without a header continues until its startup packet,
    /// when the client can read an error (<see cref="RequireHeader"/>).
    /// </summary>
    internal static async ValueTask<StepOutcome> ReadHeaderAsync(ClientSession session)
    {
        var balancers = session.Host.Settings.AcceptProxyFrom;
        if (
            balancers.Networks.Count == 0
            || LoginRule.GetClientAddress(session) is not { } peer
            || !balancers.Contains(peer)
        )
            return StepOutcome.Done;
        var connection = session.Connection;
        while (true)
        {
            if (!ProxyHeader.TryRead(connection.Input, out var length, out var addresses))
            {
                if (ProxyHeader.HasSignature(connection.Input))
                    return Reject(session, CloseReason.ProxyHeaderInvalid);
                session.SetIdentity(session.Identity with { LacksProxyHeader = true });
                return StepOutcome.Done;
            }

            if (length > 0)
            {
                connection.Consume(length);
                // A header without an address is the balancer's own, for example of a health check.
                if (addresses.Source is { } clientAddress)
                    connection.SetProxiedClient(clientAddress);
                return StepOutcome.Done;
            }

            if (!connection.IsAlive && !connection.Input.IsEmpty)
                return Reject(session, CloseReason.ProxyHeaderIncomplete);
            if (!await session.WaitForEventAsync())
                return StepOutcome.SessionEnded;
        }
    }

    /// <summary>Refuses a startup packet that came without a header, or from an unknown address.</summary>
    internal static StepOutcome RequireHeader(ClientSession session)
    {
        if (IsConnectionLost(session))
            return session.Finish(CloseReason.ClientLost);
        if (!session.Identity.LacksProxyHeader)
            return StepOutcome.Done;
        session.Host.Log.LoginFailed(
            session.LogName,
            $"connections from {LoginRule.GetClientAddress(session)} must begin with a PROXY header (accept_proxy_from)"
        );
        return session.Fail(SqlState.InvalidAuthorization, "login rejected");
    }

    /// <summary>Refuses a header from an address that may not send one.</summary>
    internal static StepOutcome RejectUntrustedHeader(ClientSession session)
    {
        if (!ProxyHeader.HasSignature(session.Connection.Input))
            return StepOutcome.NotHandled;
        return IsConnectionLost(session)
            ? session.Finish(CloseReason.ClientLost)
            : Reject(session, CloseReason.ProxyNotAllowed.Format(LoginRule.GetClientAddress(session)));
    }

    /// <summary>
    /// The TCP connection was reset before dcp asked for its address, as with HAProxy's health checks.
    /// The kernel still has its bytes but no address, so rules would mistake it for a client of a Unix socket.
    /// </summary>
    private static bool IsConnectionLost(ClientSession session) =>
        session.Connection is { RemoteEndPoint: null, LocalEndPoint: IPEndPoint };

    private static StepOutcome Reject(ClientSession session, CloseReason reason)
    {
        session.Host.Log.LoginFailed(session.LogName, reason.Text);
        return session.Finish(reason);
    }
}
