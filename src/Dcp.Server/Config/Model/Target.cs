using System.Net.Sockets;
using System.Text;
using Dcp.Client;

namespace Dcp.Server.Config;

/// <summary>
/// One address of a database's servers. <paramref name="Host"/> is a name, an IP address, a directory
/// (<c>/run/postgresql</c>: Unix socket) or <c>@name</c> (abstract Unix socket).
/// </summary>
public sealed record Target(string Host, int Port)
{
    /// <summary>Longest path of a Unix socket, in bytes. sun_path holds 108 with its terminator.</summary>
    public const int MaxSocketPathLength = 107;

    /// <summary>A Unix socket that is named by its path (or <c>@name</c>) instead of directory and port.</summary>
    public static Target FromSocketPath(string path) => new(path, 0);

    public bool IsUnix => Host.StartsWith('/') || IsAbstract;

    public bool IsAbstract => Host.StartsWith('@');

    /// <summary>
    /// The path of the Unix socket. For an abstract one, the leading <c>@</c> stands for the zero byte.
    /// </summary>
    public string SocketPath => Port == 0 ? Host : GetSocketPath(Host, Port);

    /// <summary>The endpoint of the Unix socket; null for a name or an address.</summary>
    internal UnixDomainSocketEndPoint? SocketEndPoint =>
        IsUnix ? SimpleQuerySettings.CreateUnixEndPoint(SocketPath) : null;

    public override string ToString() =>
        IsUnix ? SocketPath
        : Host.Contains(':') ? $"[{Host}]:{Port}"
        : $"{Host}:{Port}";

    /// <summary>The path that PostgreSQL and its poolers use for the socket of a port in a directory.</summary>
    public static string GetSocketPath(string directory, int port) => $"{directory}/.s.PGSQL.{port}";

    internal static bool IsSocketPathTooLong(string directory, int port) =>
        Encoding.UTF8.GetByteCount(GetSocketPath(directory, port)) > MaxSocketPathLength;
}
