using System.Net;
using System.Net.Sockets;
using Dcp.Wire.Authentication;

namespace Dcp.Client;

/// <summary>The server and login of a <see cref="SimpleQueryClient"/>.</summary>
/// <param name="Password">Null if the server must not ask for a password.</param>
public sealed record SimpleQuerySettings(
    EndPoint EndPoint,
    string User,
    string Database,
    string? Password,
    string ApplicationName
)
{
    /// <summary>
    /// Adds TLS before the login, and throws <see cref="IOException"/> if that fails; null for no encryption.
    /// </summary>
    public Func<Stream, CancellationToken, Task<Stream>>? Encrypt { get; init; }

    public AuthPolicy AuthPolicy { get; init; } = AuthPolicy.Default;

    /// <summary>The file with the password, if it is from one.</summary>
    public string? PasswordFilePath { get; init; }

    /// <summary>The name in messages.</summary>
    public string DisplayName =>
        EndPoint switch
        {
            UnixDomainSocketEndPoint socket => socket.ToString().Replace('\0', '@'),
            DnsEndPoint name => $"{name.Host}:{name.Port}",
            _ => EndPoint.ToString() ?? "",
        };

    /// <param name="path">An <c>@</c> at the beginning stands for an abstract socket.</param>
    public static UnixDomainSocketEndPoint CreateUnixEndPoint(string path) =>
        new(path.StartsWith('@') ? '\0' + path[1..] : path);
}
