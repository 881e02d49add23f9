using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Dcp.Cluster.Processes;
using Dcp.Wire.Authentication;

namespace Dcp.Lab;

/// <summary>
/// The additions of <c>dcp lab up --production</c>: hosts by name, TLS, SCRAM secrets, a cluster-wide connection limit
/// and many schemas.
/// </summary>
internal static class ProductionSetup
{
    internal const string Password = "secret";

    /// <summary>dcp accepts <see cref="Password"/> for this user, but the database has another.</summary>
    internal const string StaleUser = "analyst";

    internal const int ConnectionLimit = 12;
    internal const int SchemaCount = 1000;
    internal const string AccessSettings = $"auth_type = scram-sha-256\nauth_file = {UserFile}";

    private const string UserFile = "/etc/dcp/userlist.txt";

    /// <summary>dcp and the database need the same salt.</summary>
    private static readonly string s_secret = ScramVerifier.Create(Encoding.UTF8.GetBytes(Password)).ToString();

    internal static string Limits => $"max_db_connections={ConnectionLimit} pool_size={ConnectionLimit} scope=cluster";

    /// <summary>Runs in the application's database, as the superuser.</summary>
    internal static string Sql =>
        $"""
            alter role {LabPlan.User} nosuperuser password '{s_secret}';
            create role {StaleUser} login password 'rotated';
            set role {LabPlan.User};
            do $$ begin
                for i in 1..{SchemaCount} loop
                    execute format('create schema tenant%s create table orders (id int)', i);
                end loop;
            end $$
            """;

    /// <param name="root">The directory that the node sees as its root.</param>
    internal static void WriteNodeFiles(string root)
    {
        File.WriteAllLines(
            $"{root}/etc/resolv.conf",
            LabNameServer.Addresses.Select(address => $"nameserver {address}")
        );
        File.WriteAllLines(
            $"{root}{UserFile}",
            [$"\"{LabPlan.User}\" \"{s_secret}\"", $"\"{StaleUser}\" \"{Password}\""]
        );
    }

    /// <summary>The files take effect when the database restarts.</summary>
    internal static async Task WriteDatabaseFilesAsync(string dataDirectory, LabInfo info)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = TimeProvider.System.GetUtcNow();
        using var certificate = new CertificateRequest("CN=db", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            now,
            now.AddYears(1)
        );
        var (keyFile, hbaFile) = ($"{dataDirectory}/server.key", $"{dataDirectory}/pg_hba.conf");
        await File.WriteAllTextAsync(
            keyFile,
            $"{key.ExportPkcs8PrivateKeyPem()}\n{certificate.ExportCertificatePem()}\n"
        );
        foreach (var tool in (string[])["chown", "chmod"])
            await ExternalTool.GetOutputAsync([tool, $"--reference={hbaFile}", keyFile]);

        // The drill counts the log's lines, and checkpoints have nothing to do with dcp.
        await File.AppendAllLinesAsync(
            $"{dataDirectory}/postgresql.conf",
            ["ssl = on", "ssl_cert_file = 'server.key'", "max_connections = 40", "log_checkpoints = off"]
        );
        var nodeRules = LabPlan
            .NodeNames(info.Nodes)
            .Select(node => $"host all all {LabPlan.GetAddress(node)}/32 scram-sha-256");
        await File.WriteAllLinesAsync(hbaFile, [.. nodeRules, .. await File.ReadAllLinesAsync(hbaFile)]);
    }
}
