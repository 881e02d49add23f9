using System.Globalization;
using Dcp.Workload.Database;

namespace Dcp.SystemTests.Support;

/// <summary>
/// A Kerberos realm of a test's own: MIT's key distribution centre on a free port of 127.0.0.1, with a service
/// <c>postgres/localhost</c>. Nothing of the system's own Kerberos is read or changed.
/// </summary>
public sealed class KerberosRealm : IAsyncDisposable
{
    public const string Name = "EXAMPLE.ORG";

    private const string Password = "open sesame";

    private static readonly TimeSpan s_stopTimeout = TimeSpan.FromSeconds(5);

    private readonly SharedTempDirectory _files = new();
    private GuardedProcess? _kdcProcess;

    private KerberosRealm() { }

    /// <summary>The key table of the service.</summary>
    public string KeytabPath => _files["service.keytab"];

    /// <summary>Variables with which programs find the realm and the tickets of its user.</summary>
    public IReadOnlyDictionary<string, string> Environment =>
        new Dictionary<string, string>
        {
            ["KRB5_CONFIG"] = _files["krb5.conf"],
            ["KRB5_KDC_PROFILE"] = _files["kdc.conf"],
            ["KRB5CCNAME"] = $"FILE:{_files["tickets"]}",
        };

    /// <param name="users">Principals without their realm.</param>
    public static async Task<KerberosRealm> StartAsync(params string[] users)
    {
        Prerequisites.RequirePackages("krb5-kdc", "krb5-admin-server", "krb5-user");
        KerberosRealm realm = new();
        try
        {
            await realm.CreateAsync(users);
            return realm;
        }
        catch
        {
            await realm.DisposeAsync();
            throw;
        }
    }

    /// <summary>Gets a ticket for a user, in place of the one before.</summary>
    public async Task LogInAsync(string user) =>
        (await Tool.RunAsync("kinit", [user], input: $"{Password}\n", environment: Environment)).EnsureSuccess();

    /// <summary>Destroys the user's ticket.</summary>
    public async Task LogOutAsync() => (await Tool.RunAsync("kdestroy", [], environment: Environment)).EnsureSuccess();

    public async ValueTask DisposeAsync()
    {
        if (_kdcProcess is not null)
            await _kdcProcess.DisposeAsync();
        _files.Dispose();
    }

    private async Task CreateAsync(string[] users)
    {
        var port = Ports.Reserve().ToString(CultureInfo.InvariantCulture);
        await File.WriteAllTextAsync(
            _files["krb5.conf"],
            $$"""
            [libdefaults]
              default_realm = {{Name}}
              dns_lookup_kdc = false
              dns_lookup_realm = false
              dns_canonicalize_hostname = false
              rdns = false
              udp_preference_limit = 1
            [realms]
              {{Name}} = {
                kdc = 127.0.0.1:{{port}}
              }
            [logging]
              kdc = FILE:{{_files["kdc.log"]}}

            """
        );
        await File.WriteAllTextAsync(
            _files["kdc.conf"],
            $$"""
            [kdcdefaults]
              kdc_listen = 127.0.0.1:{{port}}
              kdc_tcp_listen = 127.0.0.1:{{port}}
            [realms]
              {{Name}} = {
                database_name = {{_files["principal"]}}
                key_stash_file = {{_files["stash"]}}
                acl_file = {{_files["acl"]}}
              }

            """
        );
        await RunAsync("kdb5_util", "create", "-s", "-r", Name, "-P", Password);
        foreach (var user in users)
            await RunKadminAsync($"add_principal -pw \"{Password}\" {user}");
        await RunKadminAsync("add_principal -randkey postgres/localhost");
        await RunKadminAsync($"ktadd -k {KeytabPath} postgres/localhost");
        File.SetUnixFileMode(KeytabPath, (UnixFileMode)0b110_100_100);
        _kdcProcess = await GuardedProcess.StartAsync(
            GuardedProcess.CreateDirectory("dcp-test-kdc-"),
            null,
            "TERM",
            s_stopTimeout,
            ["/usr/sbin/krb5kdc", "-n"],
            Environment
        );
        await WaitUntilUpAsync(users[0]);
    }

    private async Task WaitUntilUpAsync(string user)
    {
        await Eventually.MatchAsync(
            () => Tool.RunAsync("kinit", [user], input: $"{Password}\n", environment: Environment),
            kinit => kinit.ExitCode == 0
        );
        await LogOutAsync();
    }

    private Task RunKadminAsync(string command) => RunAsync("kadmin.local", "-r", Name, "-q", command);

    private async Task RunAsync(string program, params string[] arguments) =>
        (await Tool.RunAsync($"/usr/sbin/{program}", arguments, environment: Environment)).EnsureSuccess();
}
