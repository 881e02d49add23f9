using System.Buffers;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Dcp.Wire;

namespace Dcp.SystemTests.Support;

/// <summary>Gives clients that have no TLS of their own an encrypted connection to a pooler.</summary>
internal sealed class TlsRelay : IAsyncDisposable
{
    private readonly int _poolerPort;
    private readonly X509Certificate2 _authority;
    private readonly LoopbackServer _listener;

    /// <param name="certificates">They have issued the pooler's certificate for localhost.</param>
    internal TlsRelay(int poolerPort, CertificateFiles certificates)
    {
        _poolerPort = poolerPort;
        _authority = X509CertificateLoader.LoadCertificateFromFile(certificates.AuthorityPath);
        _listener = new LoopbackServer(RelayAsync);
    }

    internal int Port => _listener.Port;

    public async ValueTask DisposeAsync()
    {
        await _listener.DisposeAsync();
        _authority.Dispose();
    }

    private async Task RelayAsync(Socket clientSocket, CancellationToken stopToken)
    {
        clientSocket.NoDelay = true;
        await using NetworkStream client = new(clientSocket);
        using TcpClient pooler = new() { NoDelay = true };
        await pooler.ConnectAsync(IPAddress.Loopback, _poolerPort, stopToken);
        ArrayBufferWriter<byte> request = new();
        FrontendMessages.WriteSslRequest(request);
        await pooler.GetStream().WriteAsync(request.WrittenMemory, stopToken);
        await pooler.GetStream().ReadExactlyAsync(new byte[1], stopToken);

        await using SslStream encrypted = new(pooler.GetStream());
        SslClientAuthenticationOptions options = new()
        {
            TargetHost = "localhost",
            CertificateChainPolicy = new()
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                CustomTrustStore = { _authority },
                RevocationMode = X509RevocationMode.NoCheck,
            },
        };
        await encrypted.AuthenticateAsClientAsync(options, stopToken);
        await Task.WhenAny(client.CopyToAsync(encrypted, stopToken), encrypted.CopyToAsync(client, stopToken));
    }
}
