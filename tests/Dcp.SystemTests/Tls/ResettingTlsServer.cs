using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Tls;

/// <summary>
/// Finishes the TLS handshake, requests a certificate in it, and resets the connection without an error message; after
/// some connections it stops listening.
/// </summary>
internal sealed class ResettingTlsServer : IDisposable
{
    private readonly X509Certificate2 _certificate;
    private readonly Socket _listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private int _acceptedCount;

    public ResettingTlsServer(X509Certificate2 certificate, int connectionCount)
    {
        _certificate = certificate;
        _listener.Bind(new IPEndPoint(IPAddress.Parse(CertificateFixture.DatabaseAddress), Ports.Reserve()));
        _listener.Listen();
        Port = ((IPEndPoint)_listener.LocalEndPoint!).Port;
        _ = RunAsync(connectionCount);
    }

    public int Port { get; }

    public int AcceptedCount => Volatile.Read(ref _acceptedCount);

    public void Dispose()
    {
        _listener.Dispose();
        _certificate.Dispose();
    }

    private async Task RunAsync(int connectionCount)
    {
        try
        {
            for (; connectionCount > 0; connectionCount--)
            {
                using var socket = await _listener.AcceptAsync();
                if (connectionCount == 1)
                    _listener.Close();
                Interlocked.Increment(ref _acceptedCount);
                await ServeAsync(socket);
            }
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            // The test is over.
        }
    }

    private async Task ServeAsync(Socket socket)
    {
        var sslRequest = new byte[8];
        await using NetworkStream stream = new(socket);
        try
        {
            await stream.ReadExactlyAsync(sslRequest);
            await stream.WriteAsync("S"u8.ToArray());
            SslStream tls = new(stream, leaveInnerStreamOpen: true, (_, _, _, _) => true);
            await tls.AuthenticateAsServerAsync(
                new SslServerAuthenticationOptions
                {
                    ServerCertificate = _certificate,
                    ClientCertificateRequired = true,
                    EnabledSslProtocols = SslProtocols.Tls13,
                }
            );
        }
        catch (Exception error) when (error is IOException or AuthenticationException)
        {
            // The other side ended the handshake.
        }

        socket.LingerState = new LingerOption(true, 0);
    }
}
