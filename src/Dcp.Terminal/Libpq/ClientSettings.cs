using System.Net;
using System.Net.Sockets;
using Dcp.Client;
using Dcp.Wire.Authentication;
using Npgsql;

namespace Dcp.Terminal;

/// <summary>Converts Npgsql's settings to those of a <see cref="SimpleQueryClient"/>.</summary>
internal static class ClientSettings
{
    /// <param name="applicationName">Default application name.</param>
    public static SimpleQuerySettings From(NpgsqlConnectionStringBuilder settings, string applicationName)
    {
        var host = settings.Host!;
        EndPoint endPoint =
            host[0] is '/' or '@' ? SimpleQuerySettings.CreateUnixEndPoint($"{host}/.s.PGSQL.{settings.Port}")
            : IPAddress.TryParse(host, out var address) ? new IPEndPoint(address, settings.Port)
            : new DnsEndPoint(host, settings.Port);
        ClientEncryption encryption = new(settings);
        return new SimpleQuerySettings(
            endPoint,
            settings.Username!,
            settings.Database!,
            settings.Password,
            settings.ApplicationName ?? applicationName
        )
        {
            Encrypt = endPoint is UnixDomainSocketEndPoint ? null : encryption.NegotiateAsync,
            AuthPolicy = GetAuthPolicy(settings),
        };
    }

    private static AuthPolicy GetAuthPolicy(NpgsqlConnectionStringBuilder settings) =>
        new(
            settings
                .RequireAuth?.Split(',')
                .Select(name => PostgresUriSettings.RequireAuthNames[name])
                .Aggregate((a, b) => a | b)
                ?? AuthMethods.All,
            settings.ChannelBinding == Npgsql.ChannelBinding.Require
                ? ChannelBindingMode.Require
                : ChannelBindingMode.Prefer
        );
}
