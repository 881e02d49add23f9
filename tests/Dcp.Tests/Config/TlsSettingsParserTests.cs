using System.Net.Security;
using System.Security.Authentication;
using Dcp.Server.Config;

namespace Dcp.Tests.Config;

public sealed class TlsSettingsParserTests
{
    [Theory]
    [InlineData("secure", SslProtocols.None)]
    [InlineData("tlsv1.2", SslProtocols.Tls12)]
    [InlineData("tlsv1.2,tlsv1.3", SslProtocols.Tls12 | SslProtocols.Tls13)]
    [InlineData("TLSv1.2:TLSv1.3", SslProtocols.Tls12 | SslProtocols.Tls13)]
    [InlineData("secure,!tlsv1.2", SslProtocols.Tls13)]
    [InlineData("!tlsv1.0 !tlsv1.1, !tlsv1.3", SslProtocols.Tls12)]
    public void Versions_are_chosen_by_name(string text, SslProtocols expected) =>
        Assert.Equal(expected, TlsSettingsParser.ParseProtocols(new NameList(text)));

    [Theory]
    [InlineData(TlsCipherSuite.TLS_AES_256_GCM_SHA384, "TLS_AES_256_GCM_SHA384")]
    [InlineData(TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384, "ECDHE-RSA-AES256-GCM-SHA384")]
    [InlineData(TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, "ECDHE-ECDSA-CHACHA20-POLY1305")]
    [InlineData(TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256, "ECDHE-RSA-AES128-SHA256")]
    [InlineData(TlsCipherSuite.TLS_RSA_WITH_AES_128_GCM_SHA256, "AES128-GCM-SHA256")]
    public void A_suite_has_the_name_that_openssl_gives_it(TlsCipherSuite suite, string expected)
    {
        List<string> problems = [];

        Assert.Equal(expected, TlsSettingsParser.GetOpenSslName(suite));
        Assert.Contains(suite, TlsSettingsParser.ParseSuites(expected, null, problems)!);
        Assert.Empty(problems);
    }

    [Fact]
    public void The_default_suites_are_left_to_the_system()
    {
        Assert.Null(TlsSettingsParser.ParseSuites("default", null, []));
        Assert.Null(TlsSettingsParser.ParseSuites("fast", "", []));
    }

    [Fact]
    public void TLS_1_2_and_1_3_suites_are_configured_independently()
    {
        var suites = TlsSettingsParser.ParseSuites("default", "TLS_CHACHA20_POLY1305_SHA256", [])!;

        // The system's policy still applies, and may exclude some.
        Assert.Equal([TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256], suites);
        Assert.All(TlsSettingsParser.ParseSuites("ECDHE-RSA-AES256-GCM-SHA384", null, [])!, suite =>
            Assert.Contains("_WITH_", suite.ToString(), StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("default", null)]
    [InlineData("DEFAULT@SECLEVEL=1", 1)]
    [InlineData("HIGH:@SECLEVEL=0:!aNULL", 0)]
    [InlineData("HIGH:@SECLEVEL=", null)]
    [InlineData("HIGH:@SECLEVEL=9", null)]
    public void SECLEVEL_is_parsed_from_the_cipher_list(string text, int? level) =>
        Assert.Equal(level, TlsSettingsParser.ParseSecurityLevel(text));

    [Fact]
    public void Names_without_a_cipher_suite_are_a_problem()
    {
        List<string> problems = [];
        TlsSettingsParser.ParseSuites("nonsense:!aNULL", "unknown", problems);

        Assert.Contains("failed to set the TLSv1.3 cipher suites: \"unknown\" is not a known cipher suite", problems);
        Assert.Contains(
            "failed to set ciphers: \"nonsense:!aNULL\" matches no cipher suite in the system's OpenSSL",
            problems
        );
    }

    [Fact]
    public void Cipher_class_names_are_expanded_by_OpenSSL()
    {
        List<string> problems = [];
        var highSuites = TlsSettingsParser.ParseSuites("HIGH:!aNULL:!SHA1", null, problems)!;
        var ecdheGcmSuites = TlsSettingsParser.ParseSuites("ECDHE+AESGCM:!ECDSA", null, problems)!;

        Assert.Empty(problems);
        Assert.Contains(TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, highSuites);
        Assert.DoesNotContain(TlsCipherSuite.TLS_RSA_WITH_AES_128_CBC_SHA, highSuites);
        Assert.Equal(
            [
                TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
                TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
            ],
            ecdheGcmSuites.Where(suite => suite.ToString().Contains("_WITH_", StringComparison.Ordinal)).Order()
        );
    }
}
