using Dcp.Net.Tls;

namespace Dcp.Tests.Net.Tls;

public sealed class TlsAlertTests
{
    [Theory]
    [InlineData(0x0A000418u, "unknown ca")]
    [InlineData(0x14094418u, "unknown ca")] // OpenSSL 1.1.1
    [InlineData(0x0A000415u, "certificate expired")]
    [InlineData(0x0A000412u, "bad certificate")]
    [InlineData(0x0A00045Cu, "certificate required")]
    [InlineData(0x0A000410u, null)] // Handshake failure
    [InlineData(0x0A000126u, null)] // Closed without close_notify
    [InlineData(0x03000418u, null)] // Not from libssl
    [InlineData(0u, null)]
    public void Alerts_about_our_certificate_are_distinguished(uint errorCode, string? expected) =>
        Assert.Equal(expected, TlsAlert.FindCertificateAlert(new OpenSslError(errorCode, "").Alert));
}
