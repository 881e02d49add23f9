using System.Net;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Pools;

/// <summary>Opens a <see cref="DatabaseConnection"/> without a login, as a cancel request needs it.</summary>
internal static class ServerConnector
{
    /// <summary>Without a connection, the errors are those of the <see cref="ConnectFailure"/>.</summary>
    /// <param name="user">The user whose certificate is sent, if each user has one.</param>
    internal static async Task<(Connection? Connection, CloseReason? Error, string? ConnectError)> OpenAsync(
        DatabaseRegistry registry,
        Reactor reactor,
        Target target,
        EndPoint endPoint,
        string user,
        Encryption encryption,
        TimeSpan timeout
    )
    {
        DatabaseLogin login = new(ServerCredentials.None(user), "") { Tls = registry.ServerTls };
        ConnectRequest request = new(reactor, target, endPoint, login, timeout)
        {
            SocketSettings = SocketOptions.From(registry.Settings),
        };
        var (connection, failure) = await DatabaseConnection.OpenAsync(request, encryption);
        using (connection)
            return (connection?.Host.Detach(), failure?.Reason, failure?.ConnectError);
    }
}
