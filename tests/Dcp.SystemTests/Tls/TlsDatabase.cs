using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Tls;

/// <summary>
/// A PostgreSQL with its own CA. <see cref="CertificateUser"/> needs a client certificate, and the other users may
/// present one.
/// </summary>
public sealed class TlsDatabase : IAsyncLifetime
{
    public const string CertificateUser = "alice";

    public CertificateFiles Certificates { get; } = new();

    public PostgresServer Server { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        var settings = await Certificates.IssueForServerAsync("localhost");
        settings["ssl_ca_file"] = Certificates.AuthorityPath;
        Server = await PostgresServer.StartAsync(
            new PostgresOptions
            {
                Settings = settings,
                Hba = [$"hostssl all {CertificateUser} 127.0.0.1/32 cert", .. PostgresOptions.HbaForStandbys],
            }
        );
        await using var admin = await Server.ConnectAsync("app", Users.Admin);
        await admin.ExecuteAsync($"create role {CertificateUser} login superuser");
    }

    public async ValueTask DisposeAsync()
    {
        await Server.DisposeAsync();
        Certificates.Dispose();
    }
}
