using Dcp.Server.Frontends;

namespace Dcp.Tests.Frontends;

public sealed class StartupBytesTests
{
    [Theory]
    [InlineData("00000008 04D2162F", true, true, "SSLRequest")]
    [InlineData("00000008 04D21630", true, true, "GSSENCRequest")]
    [InlineData("00000020 00030000 7573", true, false, "a startup packet")]
    [InlineData("16030100C8 010000C40303", true, false, "the ClientHello of sslnegotiation=direct")]
    [InlineData("16030100C8 020000C40303", false, false, "a ServerHello")]
    [InlineData("160301", false, false, "too little to tell")]
    [InlineData("00000010 04D2162E 00000001", false, false, "a cancel request")]
    [InlineData("474554202F20485454502F", false, false, "HTTP")]
    public void First_bytes_that_begin_a_login_are_recognized(
        string hex,
        bool beginsLogin,
        bool asksForEncryption,
        string description
    )
    {
        var payload = Convert.FromHexString(hex.Replace(" ", "", StringComparison.Ordinal));

        Assert.True(beginsLogin == StartupBytes.IsLoginStart(payload), description);
        Assert.True(asksForEncryption == StartupBytes.IsEncryptionRequest(payload), description);
    }
}
