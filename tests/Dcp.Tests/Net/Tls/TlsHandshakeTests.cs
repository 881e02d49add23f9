using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using Dcp.Net;
using Dcp.Net.Tls;
using Dcp.Simulation;

namespace Dcp.Tests.Net.Tls;

public sealed class TlsHandshakeTests : IDisposable
{
    private readonly TlsPair _pair = new(new MemorySettings { ReactorCount = 2 });

    public void Dispose() => _pair.Dispose();

    [Theory]
    [InlineData(SslProtocols.Tls12)]
    [InlineData(SslProtocols.Tls13)]
    public void Both_sides_report_the_same_negotiated_parameters(SslProtocols protocol)
    {
        SslApplicationProtocol alpn = new("postgresql");
        _pair.Listen(_pair.NewServer(configure: files => files with { Protocols = protocol, AlpnProtocol = alpn }));
        _pair.Connect(_pair.NewTarget(alpnProtocol: alpn));

        Assert.Equal(protocol, _pair.Client.Protocol);
        Assert.Equal(protocol, _pair.Server.Protocol);
        Assert.Equal(_pair.Client.CipherSuite, _pair.Server.CipherSuite);
        Assert.Equal("postgresql", _pair.Client.ApplicationProtocol.ToString());
        Assert.Equal("CN=db.example.com", _pair.Client.PeerCertificate?.Subject);
        Assert.Null(_pair.Server.PeerCertificate);

        // The authority signs with SHA-256, so that is the hash of the binding, on both sides.
        var binding = SHA256.HashData(Certificates.Server.RawData);
        Assert.Equal(binding, _pair.Client.ServerEndPointBinding);
        Assert.Equal(binding, _pair.Server.ServerEndPointBinding);

        _pair.Send(_pair.Client, "ping"u8.ToArray());
        Assert.Equal("ping"u8, _pair.ReadAvailable(_pair.Server));
        _pair.Send(_pair.Server, "pong"u8.ToArray());
        Assert.Equal("pong"u8, _pair.ReadAvailable(_pair.Client));
        _pair.CloseAndAssertClean();
    }

    [Fact]
    public void A_client_certificate_is_asked_for_checked_and_shown()
    {
        _pair.Listen(_pair.NewServer(requestClientCertificate: true));
        _pair.Connect(_pair.NewTarget(certificate: Certificates.Client));
        Assert.Equal("CN=app", _pair.Server.PeerCertificate?.Subject);
        _pair.CloseAndAssertClean();
    }

    [Theory]
    [InlineData(false, "no certificate was presented")]
    [InlineData(true, "not trusted")]
    public void A_client_without_a_valid_certificate_is_rejected_with_an_alert(bool hasCertificate, string reason)
    {
        _pair.Listen(_pair.NewServer(requestClientCertificate: true));
        _pair.Connect(_pair.NewTarget(certificate: hasCertificate ? Certificates.UntrustedServer : null));
        Assert.Equal(TlsFailure.Certificate, _pair.ServerResult.Failure);
        Assert.Contains(reason, _pair.ServerResult.Error, StringComparison.Ordinal);

        // In TLS 1.3 the client is done before the server has looked at its certificate: the alert arrives after the
        // client's handshake.
        Assert.NotNull(_pair.Client.Problem);
        Assert.False(_pair.Client.IsAlive);
        _pair.CloseAndAssertClean();
    }

    [Fact]
    public void A_certificate_of_an_unknown_authority_is_rejected()
    {
        _pair.Listen(_pair.NewServer(Certificates.UntrustedServer));
        _pair.Connect(_pair.NewTarget());
        Assert.Equal(TlsFailure.Certificate, _pair.ClientResult.Failure);
        Assert.Contains("CN=db.example.com", _pair.ClientResult.Error, StringComparison.Ordinal);
        Assert.Null(_pair.ClientResult.Connection);
        _pair.CloseAndAssertClean();
    }

    [Fact]
    public void An_expired_certificate_is_rejected_with_that_reason()
    {
        _pair.Listen(_pair.NewServer(Certificates.Expired));
        _pair.Connect(_pair.NewTarget(TlsVerifyMode.Authority));
        Assert.Equal(TlsFailure.Certificate, _pair.ClientResult.Failure);
        Assert.Contains("expired", _pair.ClientResult.Error, StringComparison.Ordinal);
        _pair.CloseAndAssertClean();
    }

    [Theory]
    [InlineData(TlsVerifyMode.None, true)]
    [InlineData(TlsVerifyMode.Authority, true)]
    [InlineData(TlsVerifyMode.AuthorityAndName, false)]
    public void A_wrong_host_name_fails_only_with_name_verification(TlsVerifyMode verifyMode, bool isAccepted)
    {
        _pair.Listen(_pair.NewServer());
        _pair.Connect(_pair.NewTarget(verifyMode, host: "elsewhere.example.com"));
        Assert.Equal(isAccepted, _pair.ClientResult.Connection is not null);
        if (!isAccepted)
        {
            Assert.Equal(TlsFailure.Name, _pair.ClientResult.Failure);
            Assert.Contains(
                "does not match host name elsewhere.example.com",
                _pair.ClientResult.Error,
                StringComparison.Ordinal
            );
        }

        _pair.CloseAndAssertClean();
    }

    [Fact]
    public void A_certificate_for_an_IP_address_is_accepted()
    {
        _pair.Listen(_pair.NewServer());
        _pair.Connect(_pair.NewTarget(host: "127.0.0.1"));
        Assert.NotNull(_pair.Client);
        _pair.CloseAndAssertClean();
    }

    [Fact]
    public void Without_verification_any_certificate_is_accepted()
    {
        _pair.Listen(_pair.NewServer(Certificates.UntrustedServer));
        _pair.Connect(_pair.NewTarget(TlsVerifyMode.None));
        Assert.Equal("CN=db.example.com", _pair.Client.PeerCertificate?.Subject);
        _pair.CloseAndAssertClean();
    }

    [Fact]
    public void No_common_version_is_a_failure_at_both_ends()
    {
        _pair.Listen(_pair.NewServer(configure: files => files with { Protocols = SslProtocols.Tls13 }));
        _pair.Connect(_pair.NewTarget(configure: files => files with { Protocols = SslProtocols.Tls12 }));
        Assert.Equal(TlsFailure.Protocol, _pair.ServerResult.Failure);
        Assert.Equal(TlsFailure.Alert, _pair.ClientResult.Failure);
        _pair.CloseAndAssertClean();
    }

    [Theory]
    [InlineData("\0\0\0\u0008\u0004\u00d2\u0016/")]
    [InlineData("GET / HTTP/1.1\r\n\r\n")]
    [InlineData("\u0016\u0002")]
    [InlineData("\u0017\u0003\u0003\0\u0001x")]
    public void A_client_that_does_not_speak_TLS_is_detected_at_once(string hello)
    {
        _pair.Listen(_pair.NewServer());
        var peer = _pair.ConnectPlain();
        peer.Write([.. hello.Select(c => (byte)c)]);
        _pair.Memory.Run();
        Assert.Equal(TlsFailure.NotTls, _pair.ServerResult.Failure);
        peer.Close();
        _pair.CloseAndAssertClean();
    }

    [Fact]
    public void A_server_that_does_not_speak_TLS_is_detected_at_once()
    {
        _pair.Transport.Listen(
            new System.Net.IPEndPoint(System.Net.IPAddress.Loopback, 5432),
            ListenSettings.Default,
            connection =>
            {
                connection.Write("E\0\0\0\u0004"u8);
                connection.Close();
            }
        );
        _pair.Connect(_pair.NewTarget());
        Assert.Equal(TlsFailure.NotTls, _pair.ClientResult.Failure);
        _pair.CloseAndAssertClean();
    }

    [Fact]
    public void An_incomplete_ClientHello_times_out()
    {
        _pair.Listen(_pair.NewServer());
        var peer = _pair.ConnectPlain();
        peer.Write([22, 3, 1, 1, 0, 1, 0, 0]);
        _pair.Memory.Advance(_pair.HandshakeTimeout - TimeSpan.FromMilliseconds(1));
        Assert.Null(_pair.ServerResult.Error);
        _pair.Memory.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(TlsFailure.Timeout, _pair.ServerResult.Failure);
        Assert.False(peer.Connection.IsAlive);
        peer.Close();
        _pair.CloseAndAssertClean();
    }

    [Fact]
    public void A_server_that_stays_silent_is_a_timeout()
    {
        _pair.Transport.Listen(
            new System.Net.IPEndPoint(System.Net.IPAddress.Loopback, 5432),
            ListenSettings.Default,
            connection => connection.Owner = null
        );
        _pair.Connect(_pair.NewTarget());
        _pair.Memory.Advance(_pair.HandshakeTimeout);
        Assert.Equal(TlsFailure.Timeout, _pair.ClientResult.Failure);
    }

    [Fact]
    public void A_client_that_disconnects_mid_handshake_is_reported_as_closed()
    {
        _pair.Listen(_pair.NewServer());
        var peer = _pair.ConnectPlain();
        peer.Write([22, 3, 1, 1, 0, 1, 0, 0]);
        peer.Close();
        _pair.Memory.Run();
        Assert.Equal(TlsFailure.Closed, _pair.ServerResult.Failure);
        _pair.CloseAndAssertClean();
    }

    [Fact]
    public void An_invalid_hello_is_a_protocol_violation()
    {
        _pair.Listen(_pair.NewServer());
        var peer = _pair.ConnectPlain();
        peer.Write([22, 3, 1, 0, 6, 1, 0, 0, 2, 9, 9]);
        _pair.Memory.Run();
        Assert.Equal(TlsFailure.Protocol, _pair.ServerResult.Failure);
        Assert.Equal(21, peer.ReadAll()[0]); // an alert
        peer.Close();
        _pair.CloseAndAssertClean();
    }

    [Fact]
    public void The_handshake_uses_input_that_is_already_buffered()
    {
        Connection? serverSide = null;
        _pair.Transport.Listen(
            new System.Net.IPEndPoint(System.Net.IPAddress.Loopback, 5432),
            ListenSettings.Default,
            connection => serverSide = connection
        );
        _pair.Connect(_pair.NewTarget());
        Assert.NotEqual(0, serverSide!.Input.Length);
        TlsResult? result = null;
        async Task AcceptAsync() =>
            result = await TlsConnection.AcceptAsync(serverSide, _pair.NewServer(), TimeSpan.Zero);
        _pair.RunOn(serverSide, () => _ = AcceptAsync());
        _pair.Send(_pair.Client, "hello"u8.ToArray());
        Assert.Equal("hello"u8, _pair.ReadAvailable(result!.Value.Connection!));
        _pair.RunOn(result.Value.Connection!, result.Value.Connection!.Close);
        _pair.CloseAndAssertClean();
    }
}
