using System.Net;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Config;

/// <summary>The <c>[web]</c> section: the page, its metrics, and its users.</summary>
public sealed record WebConfig
{
    internal const string NoAuth = "no-auth";
    internal const string NoTls = "no-tls";

    public Position At { get; init; }

    public IReadOnlyList<BindAddress> ListenAddresses { get; init; } = [];

    public string TlsCertFile { get; init; } = "";

    /// <summary>Empty if the certificate's file also contains the key.</summary>
    public string TlsKeyFile { get; init; } = "";

    /// <summary>
    /// Protection that may be missing on addresses other than loopback: <c>no-auth</c>, <c>no-tls</c>.
    /// </summary>
    public NameList InsecureOptions { get; init; } = NameList.Empty;

    public IReadOnlyList<WebUser> Users { get; init; } = [];

    /// <summary>Limit of simultaneous connections; others are closed at once.</summary>
    public int MaxConnections { get; init; } = 200;

    public bool HasTls => TlsCertFile.Length > 0;

    /// <summary>The address can only be reached from this host.</summary>
    internal static bool IsLocal(BindAddress address) =>
        address.IsUnix
        || address.Host == "localhost"
        || (IPAddress.TryParse(address.Host, out var ip) && IPAddress.IsLoopback(ip));
}

/// <summary>A user of the web page, with a password or a token.</summary>
/// <param name="Secret">A password, its SCRAM-SHA-256 secret, or null for the one in auth_file. For a token, the token
/// or its hash.</param>
public sealed record WebUser(string Name, WebRole Role, UserSecret? Secret, bool IsToken, Position At);
