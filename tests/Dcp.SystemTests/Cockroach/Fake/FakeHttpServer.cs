using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Dcp.SystemTests.Cockroach.Fake;

/// <summary>
/// A node's HTTP port: <c>/health</c>, <c>/health?ready=1</c> and <c>/_status/vars</c>. In a secure cluster the same
/// port accepts TLS. Without TLS it serves only health checks, and redirects other requests to https (server_http.go).
/// </summary>
internal static class FakeHttpServer
{
    private const byte TlsHandshakeByte = 0x16;

    private static readonly Lazy<X509Certificate2> s_certificate = new(() =>
    {
        using var key = RSA.Create(2048);
        CertificateRequest request = new("CN=node", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        using var selfSigned = request.CreateSelfSigned(
            DateTimeOffset.UtcNow.AddDays(-1),
            DateTimeOffset.UtcNow.AddDays(2)
        );
        return X509CertificateLoader.LoadPkcs12(selfSigned.Export(X509ContentType.Pkcs12), null);
    });

    internal static async Task ServeAsync(FakeNode node, Socket socket)
    {
        var firstByte = new byte[1];
        if (await socket.ReceiveAsync(firstByte, SocketFlags.Peek) == 0)
            return;
        await using NetworkStream plainStream = new(socket, ownsSocket: true);
        if (firstByte[0] != TlsHandshakeByte || !node.Cluster.Options.IsSecure)
        {
            await RespondAsync(node, plainStream, isTls: false);
            socket.Shutdown(SocketShutdown.Send);
            return;
        }

        await using SslStream tlsStream = new(plainStream);
        await tlsStream.AuthenticateAsServerAsync(s_certificate.Value);
        await RespondAsync(node, tlsStream, isTls: true);
        await tlsStream.ShutdownAsync();
    }

    private static async Task RespondAsync(FakeNode node, Stream stream, bool isTls)
    {
        var buffer = new byte[4096];
        var count = 0;
        while (count < buffer.Length && !buffer.AsSpan(0, count).EndsWith("\r\n\r\n"u8))
        {
            var bytesRead = await stream.ReadAsync(buffer.AsMemory(count));
            if (bytesRead == 0)
                return;
            count += bytesRead;
        }

        var path = Encoding.ASCII.GetString(buffer, 0, count).Split(' ') is [_, { } requestedPath, ..]
            ? requestedPath
            : "";
        var isRedirect =
            node.Cluster.Options.IsSecure && !isTls && !path.StartsWith("/health", StringComparison.Ordinal);
        var (status, body) = isRedirect ? (HttpStatusCode.TemporaryRedirect, "") : GetResponse(node, path);
        var location = isRedirect ? $"Location: https://{node.Address}:{node.Cluster.HttpPort}{path}\r\n" : "";
        var header =
            $"HTTP/1.1 {(int)status} {status}\r\n{location}Content-Length: {Encoding.UTF8.GetByteCount(body)}\r\nConnection: close\r\n\r\n";
        await stream.WriteAsync(Encoding.UTF8.GetBytes(header + body));
    }

    private static (HttpStatusCode Status, string Body) GetResponse(FakeNode node, string path) =>
        path switch
        {
            "/health?ready=1" or "/health?ready=true" => node.NotReadyReason is { } reason
                ? (HttpStatusCode.ServiceUnavailable, FormatNotReady(reason))
                : (HttpStatusCode.OK, "{\n}\n"),
            "/health" => (HttpStatusCode.OK, "{\n}\n"),
            "/_status/vars" => (HttpStatusCode.OK, node.FormatMetrics()),
            _ => (HttpStatusCode.NotFound, ""),
        };

    /// <summary>Formats an error of CockroachDB's gRPC gateway: 14 is "unavailable".</summary>
    private static string FormatNotReady(string reason) =>
        $"{{\n  \"error\": \"{reason}\",\n  \"code\": 14,\n  \"message\": \"{reason}\",\n  \"details\": [\n  ]\n}}";
}
