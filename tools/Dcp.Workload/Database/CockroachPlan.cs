using System.Net;
using System.Net.Sockets;

namespace Dcp.Workload.Database;

/// <summary>
/// Node addresses and <c>cockroach</c> arguments for a scratch cluster (see the version 25.2 documentation of
/// <c>cockroach start</c>, <c>cockroach init</c> and <c>cockroach cert</c>). As on separate hosts, each node has its
/// own (loopback) address, and all use the same two ports.
/// </summary>
public sealed record CockroachPlan(int SqlPort, int HttpPort)
{
    /// <summary>A node writes this file to its directory once it accepts SQL connections.</summary>
    public const string UrlFile = "listening-url";

    /// <summary>In the first node's directory.</summary>
    public const string CertificateDirectory = "certs";

    private const int MaxAttempts = 20;

    public static IReadOnlyList<string> Addresses { get; } = ["127.0.0.1", "127.0.0.2", "127.0.0.3"];

    /// <summary>Shell commands that create the certificates; <c>$1</c> is the executable.</summary>
    public static string CertificateScript =>
        $"""
            mkdir {CertificateDirectory} safe
            "$1" cert create-ca --certs-dir={CertificateDirectory} --ca-key=safe/ca.key
            "$1" cert create-node {string.Join(
                ' ',
                Addresses
            )} localhost --certs-dir={CertificateDirectory} --ca-key=safe/ca.key
            "$1" cert create-client root --certs-dir={CertificateDirectory} --ca-key=safe/ca.key
            """;

    private string JoinAddresses => string.Join(',', Addresses.Select(address => $"{address}:{SqlPort}"));

    /// <summary>Picks two ports that are currently free on all addresses.</summary>
    /// <exception cref="DatabaseUnavailableException">None were found.</exception>
    public static CockroachPlan Create()
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var (sqlPort, httpPort) = (FreePort.Find(), FreePort.Find());
            if (sqlPort != httpPort && Addresses.All(address => IsFree(address, sqlPort) && IsFree(address, httpPort)))
                return new CockroachPlan(sqlPort, httpPort);
        }

        throw new DatabaseUnavailableException(
            $"Could not find a port that is free on all of {string.Join(", ", Addresses)}."
        );
    }

    /// <summary>Arguments for <c>cockroach start</c>, to be run in the node's directory.</summary>
    /// <param name="certificateDirectory">The certificate directory.</param>
    public IReadOnlyList<string> StartArguments(int nodeIndex, string certificateDirectory) =>
        [
            "start",
            $"--certs-dir={certificateDirectory}",
            "--store=data",
            $"--listen-addr={Addresses[nodeIndex]}:{SqlPort}",
            $"--http-addr={Addresses[nodeIndex]}:{HttpPort}",
            $"--join={JoinAddresses}",
            $"--listening-url-file={UrlFile}",
        ];

    /// <summary>Arguments for <c>cockroach init</c>, to be run in the first node's directory.</summary>
    public IReadOnlyList<string> InitArguments() =>
        ["init", $"--certs-dir={CertificateDirectory}", $"--host={Addresses[0]}:{SqlPort}"];

    /// <summary>Arguments for <c>cockroach sql</c> as root, to be run in the first node's directory.</summary>
    public IReadOnlyList<string> SqlArguments(string file) =>
        ["sql", $"--certs-dir={CertificateDirectory}", $"--host={Addresses[0]}:{SqlPort}", $"--file={file}"];

    public Uri HttpUri(int nodeIndex) => new($"https://{Addresses[nodeIndex]}:{HttpPort}");

    private static bool IsFree(string address, int port)
    {
        using Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Parse(address), port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
