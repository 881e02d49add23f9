using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Dcp.Net.Tls;
using Dcp.Simulation;
using Dcp.Tests.Config;
using Dcp.Tests.Net.Tls;

namespace Dcp.Tests.Simulation;

/// <summary>Logins by the names in a client's certificate.</summary>
public sealed class CertificateLoginTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly PemDirectory _pemFiles = new();

    public void Dispose()
    {
        _folder.Dispose();
        _pemFiles.Dispose();
    }

    [Theory]
    [InlineData("cert", "CN=alice", "host.example", "alice", true)]
    [InlineData("cert", "CN=host", "alice", "alice", true)]
    [InlineData("cert", "CN=alice", "host.example", "bob", false)]
    [InlineData("cert", "CN=Alice", "host.example", "alice", false)]
    [InlineData("cert", "O=alice", "host.example", "alice", false)]
    [InlineData("cert", "CN=alice, CN=bob", "host.example", "alice", false)]
    [InlineData("cert", "CN=unlisted", "host.example", "unlisted", false)]
    [InlineData("cert map=staff", "CN=alice", "host.example", "bob", true)]
    [InlineData("cert map=staff", "CN=alice", "host.example", "alice", false)]
    public async Task A_certificate_admits_only_the_users_that_its_names_stand_for(
        string method,
        string subject,
        string dnsName,
        string user,
        bool isAdmitted
    )
    {
        await using var world = Start($"hostssl all all all {method}\nhostnossl all all all trust");
        using var certificate = Certificates.Issue(subject, dnsName);

        var client = LogIn(world, certificate, user);

        Assert.Equal(
            (isAdmitted, isAdmitted ? null : "certificate authentication failed"),
            (client.IsLoggedIn, client.FatalError?.Message)
        );
    }

    [Fact]
    public async Task A_client_without_a_certificate_is_rejected()
    {
        await using var world = Start("host all all all cert");

        Assert.Equal("28000", world.BeginLogin().FatalError?.SqlState);
        Assert.Equal("28000", LogIn(world, certificate: null, "alice").FatalError?.SqlState);
    }

    private World Start(string rules)
    {
        var files = _pemFiles.WriteTlsFiles(Certificates.Server, Certificates.Authority);
        return World.Start(
            $"""
            client_tls_sslmode = prefer
            client_tls_cert_file = {files.CertificateFile}
            client_tls_key_file = {files.KeyFile}
            client_tls_ca_file = {files.AuthoritiesFile}
            auth_type = hba
            auth_hba_file = {_folder.Write("hba.conf", rules)}
            auth_ident_file = {_folder.Write("ident.conf", "staff alice bob")}
            """
        );
    }

    private SimClient LogIn(World world, X509Certificate2? certificate, string user)
    {
        var files = _pemFiles.WriteTlsFiles(certificate, Certificates.Authority);
        TlsTarget target = new(
            TlsPair.AssertLoaded(files.LoadClient(TlsVerifyMode.AuthorityAndName)),
            "db.example.com",
            new SslApplicationProtocol("postgresql")
        );
        SimClient? client = null;
        MemoryTransport.RunInContext(world.Network.TestReactor, () => _ = OpenAsync());
        world.Run();
        Assert.NotNull(client);
        client.LogIn(user, "app", World.Password);
        world.Run();
        return client;

        async Task OpenAsync() => client = await world.ConnectAsync(world.PoolerEndPoint, target);
    }
}
