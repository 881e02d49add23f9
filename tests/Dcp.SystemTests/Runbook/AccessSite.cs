using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Runbook;

public enum AccessMethod
{
    UserList,
    AuthQuery,
    Passthrough,
    Ldap,
    Certificate,
}

/// <summary>
/// A database with the roles anna and ben, and poolers at which they log in by one method. In the entry "app" they
/// have their own roles, and in "shared" a common one.
/// </summary>
internal sealed class AccessSite(AccessMethod method) : IAsyncDisposable
{
    private readonly SharedTempDirectory _directory = new();
    private readonly CertificateFiles _certificates = new();
    private readonly Stack<IAsyncDisposable> _resources = [];
    private readonly Dictionary<string, string> _tlsOptionsByUser = [];

    internal PostgresServer Database { get; private set; } = null!;

    internal SlapdProcess? Slapd { get; private set; }

    internal NpgsqlConnection Admin { get; private set; } = null!;

    internal PoolerConfig Config { get; } = new();

    internal async Task StartAsync()
    {
        Database = Keep(await PostgresServer.StartAsync());
        Admin = Keep(await Database.ConnectAsync("app", Users.Admin));
        Slapd = method == AccessMethod.Ldap ? Keep(await SlapdProcess.StartAsync()) : null;
        foreach (var user in (string[])["anna", "ben"])
        {
            await Admin.ExecuteAsync($"create role {user} login password '{Users.Password}'");
            await (Slapd?.AddUserAsync(user, user) ?? Task.CompletedTask);
            if (method is AccessMethod.UserList or AccessMethod.Certificate)
                Config.Userlist[user] = Users.Password;
            if (method == AccessMethod.Certificate && _certificates.Issue(user) is var (certificate, key))
                _tlsOptionsByUser[user] = $";SSL Mode=Require;SSL Certificate={certificate};SSL Key={key}";
        }

        var rule = method switch
        {
            AccessMethod.Passthrough => "passthrough",
            AccessMethod.Ldap => $"ldap {Slapd!.HbaOptions}",
            AccessMethod.Certificate => "cert",
            _ => "scram-sha-256",
        };
        await File.WriteAllTextAsync(_directory["hba"], $"host pgbouncer all all trust\nhostssl all all all {rule}\n");
        Config.Databases["app"] = $"host=127.0.0.1 port={Database.Port}";
        Config.Databases["shared"] = $"{Config.Databases["app"]} dbname=app user={Users.Scram}";
        var settings = Config.Settings;
        (settings["auth_type"], settings["auth_hba_file"]) = ("hba", _directory["hba"]);
        (settings["client_tls_cert_file"], settings["client_tls_key_file"]) = _certificates.Issue("localhost");
        (settings["client_tls_sslmode"], settings["unix_socket_dir"]) = ("allow", _directory.Path);
        if (method == AccessMethod.Certificate)
            settings["client_tls_ca_file"] = _certificates.AuthorityPath;
        if (method == AccessMethod.AuthQuery)
            settings["auth_user"] = Users.Admin;
    }

    internal T Keep<T>(T resource)
        where T : IAsyncDisposable
    {
        _resources.Push(resource);
        return resource;
    }

    internal async Task<NpgsqlConnection> ConnectAsync(
        PoolerProcess pooler,
        string database,
        string user,
        string password = Users.Password
    )
    {
        var options = _tlsOptionsByUser.GetValueOrDefault(user, ";SSL Mode=Require");
        var connection = Keep(
            new NpgsqlConnection(Connections.GetConnectionString(pooler.Port, database, user, password) + options)
        );
        await connection.OpenAsync(TestContext.Current.CancellationToken);
        return connection;
    }

    /// <summary>A new client of anna with her first password can run a statement.</summary>
    internal async Task<bool> AdmitsAnnaAsync(PoolerProcess pooler, string database)
    {
        try
        {
            await using var client = await ConnectAsync(pooler, database, "anna");
            return await client.ScalarAsync("select 1") == "1";
        }
        catch (PostgresException)
        {
            return false;
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var resource in _resources)
            await resource.DisposeAsync();
        _certificates.Dispose();
        _directory.Dispose();
    }
}
