using System.Security.Cryptography;
using Dcp.Tests.Config;
using Dcp.Tests.Net.Tls;

namespace Dcp.Tests.Simulation;

/// <summary>A restriction that dcp does not apply is a problem until the file is corrected.</summary>
public sealed class IgnoredRestrictionTests : IDisposable
{
    private const string Admin = "admin_users = alice\n";
    private const string TrustRule = "host all all all trust\n";

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("host all bob all scram-sha-256 clientcert=verify-full", "use the method cert")]
    [InlineData("host all +admins all reject", "+")]
    [InlineData("host all bob db.example reject", "host name")]
    public async Task A_skipped_rule_is_listed_with_the_clients_that_it_lets_in(string rule, string reason)
    {
        var defaults = rule.EndsWith("reject", StringComparison.Ordinal) ? "defaults = pgbouncer\n" : "";
        var settings = defaults + WriteRules($"{rule}\n{TrustRule}");
        await using var world = World.Start(settings);

        var problem = world.AssertProblems("warning users HBA rules");
        Assert.Contains("hba.conf:1: warning: line ignored: ", problem.Evidence, StringComparison.Ordinal);
        Assert.Contains(reason, problem.Evidence, StringComparison.Ordinal);
        Assert.Contains("can log in by any later rule", problem.Evidence, StringComparison.Ordinal);

        WriteRules(TrustRule);
        Assert.Null(world.Reload(new WorldOptions { Settings = settings }));
        world.AssertNoProblems();
    }

    [Fact]
    public async Task A_reload_with_a_skipped_rejection_before_an_admitting_rule_fails()
    {
        var settings = WriteRules(TrustRule);
        await using var world = World.Start(settings);

        WriteRules($"host all +admins all reject\n{TrustRule}");

        Assert.Contains(world.Reload(new WorldOptions { Settings = settings })!, problem =>
            problem.Text.StartsWith("line ignored", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_skipped_rule_before_the_final_reject_admits_no_client_even_in_a_strict_file()
    {
        await using var world = World.Start(
            "strict = 1\n" + WriteRules($"{TrustRule}host all bob all radius\nhost all all all reject")
        );

        var problem = world.AssertProblems("warning users HBA rules");
        Assert.EndsWith("No later rule admits its clients.", problem.Evidence, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("client", "allow", "clients with a revoked certificate can still log in")]
    [InlineData("server", "verify-full", "still trusts database hosts with a revoked certificate")]
    public async Task A_revocation_list_in_a_CA_file_is_listed(string side, string mode, string effect)
    {
        var certificate = Certificates.Server.ExportCertificatePem() + "\n";
        var caFile = _folder.Write("ca.crt", certificate + PemEncoding.WriteString("X509 CRL", [0x30, 0]));
        var settings = $"""
            {Admin}{side}_tls_sslmode = {mode}
            {side}_tls_ca_file = {caFile}
            {side}_tls_cert_file = {_folder.Write("own.crt", certificate)}
            {side}_tls_key_file = {_folder.Write("own.key", Certificates.GetKeyPem(Certificates.Server))}
            """;
        await using var world = World.Start(settings);

        var problem = world.AssertProblems($"warning users {caFile}");
        Assert.Contains(effect, problem.Evidence, StringComparison.Ordinal);
        Assert.Contains("replace the CA", problem.Evidence, StringComparison.Ordinal);

        _folder.Write("ca.crt", certificate);
        Assert.Null(world.Reload(new WorldOptions { Settings = settings }));
        world.AssertNoProblems();
    }

    private string WriteRules(string rules) =>
        $"{Admin}auth_type = hba\nauth_hba_file = {_folder.Write("hba.conf", rules)}";
}
