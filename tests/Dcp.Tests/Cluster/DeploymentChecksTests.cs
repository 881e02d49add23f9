using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Dcp.Cluster.Config;
using Dcp.Server.Config;
using Dcp.Tests.Config;

namespace Dcp.Tests.Cluster;

public sealed class DeploymentChecksTests
{
    private const string Entry = "app = host=10.0.0.5 user=app";
    private const string Nodes = "[cluster]\nname = a\nnode a = 10.0.0.1\nnode b = 10.0.0.2\nfence = none";

    private static readonly DateTimeOffset s_now = new(2030, 6, 1, 0, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("*", "10.0.0.9/24", "", true)]
    [InlineData("*", "fd00::9/64", "", true)]
    [InlineData("0.0.0.0", "10.0.0.9/24", "", true)]
    [InlineData("10.0.0.9", "10.0.0.9/24", "", true)]
    [InlineData("db.example", "10.0.0.9/24", "", true)]
    [InlineData("*", "10.7.0.9/24", "", true)]
    [InlineData("10.0.0.1", "10.0.0.9/24", "[frontend in]\nbind = *:7000\nserver one = 10.0.0.5:5432", true)]
    [InlineData("10.0.0.1", "10.0.0.9/24", "", false)]
    [InlineData("localhost", "10.0.0.9/24", "", false)]
    [InlineData("0.0.0.0", "fd00::9/64", "", false)]
    public void A_VIP_needs_a_listener(string listenAddr, string vip, string frontend, bool isServed) =>
        Assert.Equal(
            isServed ? [] : [$"nothing listens on vip {vip.Split('/')[0]}; set listen_addr = *"],
            Check(Entry, $"listen_addr = {listenAddr}\n{frontend}\n{Nodes}\nvip = {vip}")
        );

    [Theory]
    [InlineData("* = host=10.0.0.5 user=app", "10.0.0.9/24", true)]
    [InlineData($"{Entry}\n* = host=10.0.0.6 user=app", "10.0.0.9/24", true)]
    [InlineData($"{Entry}\n* = host=10.0.0.5 user=app", "10.0.0.9/24", false)]
    [InlineData("* = host=10.0.0.5 user=app check_dbname=app", "10.0.0.9/24", false)]
    [InlineData("* = host=10.0.0.5 user=app", "none", false)]
    public void A_wildcard_needs_a_database_for_its_admission_probe(string entries, string vip, bool warns) =>
        Assert.Equal(
            warns ? [true] : [],
            Check(entries, $"listen_addr = *\n{Nodes}\nvip = {vip}")
                .Select(text => text.EndsWith("set check_dbname", StringComparison.Ordinal))
        );

    [Theory]
    [InlineData(365, 15, null)]
    [InlineData(365, 13, "expires on 2030-06-14 00:00 UTC")]
    [InlineData(365, -1, "expired on 2030-05-31 00:00 UTC")]
    [InlineData(6, 3, null)]
    [InlineData(6, 1, "expires on 2030-06-02 00:00 UTC")]
    public void A_certificate_is_named_near_its_end(int lifetimeDays, int daysLeft, string? expected)
    {
        using var key = ECDsa.Create();
        var end = s_now.AddDays(daysLeft);
        using var certificate = new CertificateRequest("CN=dcp", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            end.AddDays(-lifetimeDays),
            end
        );

        Assert.Equal(
            expected is null ? null : $"a certificate in dcp.crt {expected}",
            CertificateExpiry.Find("dcp.crt", certificate.ExportCertificatePem())!.Describe(s_now)
        );
    }

    private static IEnumerable<string> Check(string entries, string settings) =>
        DeploymentChecks
            .Run(ConfigText.Load($"[databases]\n{entries}\n[pgbouncer]\nauth_type = any\n{settings}").Config!, s_now)
            .Select(problem => problem.Text);
}
