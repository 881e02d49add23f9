using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Pooler;

/// <summary>Server connections whose password comes from a command or a file, with real programs.</summary>
public sealed class ExpiringPasswordTests(PostgresFixture postgres) : IDisposable
{
    private const string NextPassword = "the next password";

    private readonly SharedTempDirectory _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task A_command_runs_once_for_many_logins_and_again_when_its_password_is_rejected()
    {
        var (database, role) = await CreateRoleAsync();
        WriteFile("password", Users.Password);
        WriteScript(
            $"echo $1 >>{_files["runs"]}; ls -l /proc/$$/fd >>{_files["descriptors"]}; cat {_files["password"]}"
        );
        await using var pooler = await StartAsync(database, role, $"password_command='{_files["script"]} %h:%p/%d/%u'");
        var clients = await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => pooler.ConnectAsync(database)));
        var users = await Task.WhenAll(
            clients.Select(client => client.ScalarAsync("select current_user, pg_sleep(0.1)"))
        );

        Assert.All(users, user => Assert.Equal(role, user));
        var expectedArguments = $"127.0.0.1:{postgres.Port}/{database}/{role}";
        Assert.Equal([expectedArguments], ReadLines("runs"));
        // The program inherits no connection of dcp.
        Assert.DoesNotContain(ReadLines("descriptors"), file => file.Contains("socket:", StringComparison.Ordinal));

        await SetPasswordAsync(role, NextPassword);
        WriteFile("password", NextPassword);
        (await pooler.ConsoleAsync("RECONNECT")).EnsureSuccess();
        Assert.Equal(role, await clients[0].ScalarAsync("select current_user"));
        Assert.Equal([expectedArguments, expectedArguments], ReadLines("runs"));
        foreach (var client in clients)
            await client.DisposeAsync();
    }

    [Fact]
    public async Task A_file_is_read_for_each_connection()
    {
        var (database, role) = await CreateRoleAsync();
        WriteFile(role, Users.Password);
        await using var pooler = await StartAsync(database, role, $"password_file={_files["%u"]}");
        await using var client = await pooler.ConnectAsync(database);
        Assert.Equal(role, await client.ScalarAsync("select current_user"));

        await SetPasswordAsync(role, NextPassword);
        WriteFile(role, NextPassword);
        (await pooler.ConsoleAsync("RECONNECT")).EnsureSuccess();
        Assert.Equal(role, await client.ScalarAsync("select current_user"));
    }

    [Fact]
    public async Task A_failure_is_explained_to_the_client_the_log_and_the_console_without_the_password()
    {
        var (database, role) = await CreateRoleAsync();
        WriteScript($"echo '{Users.Password}'; echo 'no network for {Users.Password}' >&2; exit 3");
        await using var pooler = await StartAsync(database, role, $"password_command={_files["script"]}");

        var error = await Assert.ThrowsAsync<PostgresException>(async () =>
        {
            await using var client = await pooler.ConnectAsync(database);
            await client.ScalarAsync("select 1");
        });
        Assert.Contains(
            $"no password for user \"{role}\": script exited with status 3",
            error.MessageText,
            StringComparison.Ordinal
        );
        const string reason = "script exited with status 3: no network for ***";
        await pooler.WaitForLogAsync(reason);
        Assert.Contains(
            reason,
            (await pooler.ConsoleAsync("SHOW PROBLEMS")).EnsureSuccess().Output,
            StringComparison.Ordinal
        );

        WriteScript($"echo '{Users.Password}'");
        await pooler.WaitForEndOfProblemAsync("password|", () => Tool.PsqlAsync(pooler.Conninfo(database), "select 1"));
        Assert.DoesNotContain(Users.Password, await pooler.StopAndReadLogAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Auth_user_logs_in_with_the_expiring_password_too()
    {
        var (database, role) = await CreateRoleAsync();
        await using (var admin = await postgres.ConnectAsync(database, Users.Admin))
            await admin.ExecuteAsync(
                $"""
                create function secret_of(name text) returns table(usename name, passwd text)
                    language sql security definer as 'select rolname, rolpassword from pg_authid where rolname = $1';
                """
            );
        WriteFile("password", Users.Password);
        var config = PoolerConfig.For(
            postgres.Server,
            ("auth_type", "scram-sha-256"),
            ("auth_user", role),
            ("auth_query", "select usename, passwd from secret_of($1)")
        );
        config.Userlist.Remove(Users.Scram);
        config.Databases[database] = $"host=127.0.0.1 port={postgres.Port} password_file={_files["password"]}";
        await using var pooler = await DcpProcess.StartAsync(config);
        await using var client = await pooler.ConnectAsync(database, Users.Scram);

        Assert.Equal(Users.Scram, await client.ScalarAsync("select current_user"));
    }

    private Task<PoolerProcess> StartAsync(string database, string role, string passwordOption)
    {
        var config = PoolerConfig.For(postgres.Server, ("default_pool_size", 5), ("server_login_retry", 1));
        config.Databases[database] = $"host=127.0.0.1 port={postgres.Port} user={role} {passwordOption}";
        return DcpProcess.StartAsync(config);
    }

    private async Task<(string Database, string Role)> CreateRoleAsync()
    {
        var database = await postgres.CreateDatabaseAsync();
        var role = $"role_{database}";
        await using var admin = await postgres.ConnectAsync(database, Users.Admin);
        await admin.ExecuteAsync($"create role {role} login password '{Users.Password}'");
        return (database, role);
    }

    private async Task SetPasswordAsync(string role, string password)
    {
        await using var admin = await postgres.ConnectAsync(user: Users.Admin);
        await admin.ExecuteAsync($"alter role {role} password '{password}'");
    }

    private void WriteFile(string name, string text) => File.WriteAllText(_files[name], $"{text}\n");

    private void WriteScript(string text)
    {
        WriteFile("script", $"#!/bin/sh\n{text}");
        File.SetUnixFileMode(_files["script"], (UnixFileMode)0b111_101_101);
    }

    private string[] ReadLines(string name) => File.ReadAllLines(_files[name]);
}
