using Dcp.Workload.Database;

namespace Dcp.SystemTests.Support;

/// <summary>The distribution's OpenLDAP server, with an empty directory that anonymous clients can search.</summary>
public sealed class SlapdProcess : IAsyncDisposable
{
    public const string BaseDn = "dc=example";

    private const string AdminDn = $"cn=admin,{BaseDn}";

    private readonly GuardedProcess _process;

    private SlapdProcess(GuardedProcess process, int port) => (_process, Port) = (process, port);

    public int Port { get; }

    /// <summary>The options of an HBA rule that searches this directory.</summary>
    public string HbaOptions => $"ldapserver=127.0.0.1 ldapport={Port} ldapbasedn=\"{BaseDn}\"";

    public static async Task<SlapdProcess> StartAsync()
    {
        Prerequisites.RequirePackages("slapd", "ldap-utils");
        var (directory, port) = (GuardedProcess.CreateDirectory("dcp-test-slapd-"), Ports.Reserve());
        var path = Path.Combine(directory, "slapd.conf");
        await File.WriteAllTextAsync(
            path,
            $"""
            include /etc/ldap/schema/core.schema
            include /etc/ldap/schema/cosine.schema
            include /etc/ldap/schema/nis.schema
            include /etc/ldap/schema/inetorgperson.schema
            modulepath /usr/lib/ldap
            moduleload back_mdb
            database mdb
            dbnosync
            directory {directory}
            suffix {BaseDn}
            rootdn {AdminDn}
            rootpw secret

            """
        );

        // AppArmor confines the program at its own path to the system's directories.
        var program = Path.Combine(directory, "slapd");
        File.Copy("/usr/sbin/slapd", program);
        string[] command = [program, "-d", "0", "-f", path, "-h", $"ldap://127.0.0.1:{port}"];
        SlapdProcess slapd = new(
            await GuardedProcess.StartAsync(directory, null, "TERM", TimeSpan.FromSeconds(5), command),
            port
        );
        try
        {
            await Eventually.TrueAsync(
                () => Ports.IsListeningAsync(port),
                () => File.ReadAllText(Path.Combine(directory, "log"))
            );
            await slapd.ModifyAsync($"dn: {BaseDn}\nobjectClass: domain\ndc: example");
            return slapd;
        }
        catch
        {
            await slapd.DisposeAsync();
            throw;
        }
    }

    /// <summary>Adds <c>cn=ENTRY</c> with <see cref="Users.Password"/>.</summary>
    /// <param name="attributes">Further lines of LDIF.</param>
    public Task AddUserAsync(string entry, string uid, string attributes = "") =>
        ModifyAsync(
            $"dn: cn={entry},{BaseDn}\nobjectClass: inetOrgPerson\nobjectClass: shadowAccount\nsn: {entry}\n"
                + $"uid: {uid}\nuserPassword: {Users.Password}\n{attributes}"
        );

    /// <summary>Applies LDIF. Records without a changetype are added.</summary>
    public async Task ModifyAsync(string ldif) =>
        (
            await Tool.RunAsync(
                "ldapmodify",
                ["-a", "-x", "-H", $"ldap://127.0.0.1:{Port}", "-D", AdminDn, "-w", "secret"],
                input: ldif + "\n"
            )
        ).EnsureSuccess();

    public ValueTask DisposeAsync() => _process.DisposeAsync();
}
