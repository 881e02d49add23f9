using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Admin;

/// <summary>
/// <c>dcp admin</c> must accept and refuse the same password files as psql, which uses libpq to read them.
/// </summary>
public sealed class PasswordFileTests(PostgresFixture postgres) : IDisposable
{
    private const string Password = @"a:b\c d";
    private const string EscapedPassword = @"a\:b\\c d";

    private readonly string _directory = Directory.CreateTempSubdirectory("dcp-test-pgpass-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Admin_accepts_the_same_password_files_as_libpq()
    {
        var config = PoolerConfig.For(postgres.Server, ("auth_type", "scram-sha-256"));
        config.Userlist[Users.Admin] = Password;
        await using var pooler = await DcpProcess.StartAsync(config);
        var portDatabaseUser = $"{pooler.Port}:pgbouncer:{Users.Admin}";
        (string Text, bool IsAccepted)[] files =
        [
            ($"127.0.0.1:{portDatabaseUser}:{EscapedPassword}\n", true),
            ($"127.0.0.1:{portDatabaseUser}:{EscapedPassword}\r\n", true),
            ($"# a comment\n\n*:*:*:*:{EscapedPassword}", true),
            ($"127.0.0.1:{portDatabaseUser}:{Password}\n", false),
            ($"*:*:*:*:wrong\n127.0.0.1:{portDatabaseUser}:{EscapedPassword}\n", false),
            ($"localhost:{portDatabaseUser}:{EscapedPassword}\n", false),
            ($"*:*:app:*:wrong\n*:*:pgbouncer:*:{EscapedPassword}\n", true),
            ($@"\127.0.0.1:{portDatabaseUser}:{EscapedPassword}" + "\n", true),
            ($" 127.0.0.1:{portDatabaseUser}:{EscapedPassword}\n", false),
            ("127.0.0.1\n", false),
        ];
        var path = Path.Combine(_directory, "pgpass");
        foreach (var (text, isAccepted) in files)
        {
            await File.WriteAllTextAsync(path, text, TestContext.Current.CancellationToken);
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
            var psql = await RunWithPassfileAsync(
                "psql",
                ["--no-psqlrc", "--no-password", Conninfo(pooler), "-c", "SHOW VERSION"],
                path
            );
            var admin = await RunAdminAsync(pooler, path);

            Assert.True((psql.ExitCode == 0) == isAccepted, $"libpq, {text}: {psql.Error}");
            Assert.True((admin.ExitCode == 0) == isAccepted, $"dcp, {text}: {admin.Error}");
        }

        // The passfile parameter overrides PGPASSFILE. Only the owner may be able to read the file, and error messages
        // name it.
        await File.WriteAllTextAsync(path, $"*:*:*:*:{EscapedPassword}", TestContext.Current.CancellationToken);
        var fromNamedFile = await RunWithPassfileAsync(
            await DcpBinary.GetPathAsync(),
            ["top", "--once", "--interval", "0.1", $"{Conninfo(pooler)} passfile={path}"],
            "/nowhere"
        );
        fromNamedFile.EnsureSuccess();
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.OtherRead);
        var fromWorldReadableFile = await RunAdminAsync(pooler, path);
        Assert.Equal(3, fromWorldReadableFile.ExitCode);
        Assert.StartsWith(
            $"dcp: password file \"{path}\" has group or world access; permissions should be u=rw (0600) or less\n",
            fromWorldReadableFile.Error,
            StringComparison.Ordinal
        );

        await File.WriteAllTextAsync(path, "*:*:*:*:wrong", TestContext.Current.CancellationToken);
        File.SetUnixFileMode(path, UnixFileMode.UserRead);
        var wrongPassword = await RunAdminAsync(pooler, path);
        Assert.EndsWith(
            $"SASL authentication failed (the password is from \"{path}\")\n",
            wrongPassword.Error,
            StringComparison.Ordinal
        );
    }

    private static string Conninfo(PoolerProcess pooler) =>
        $"host=127.0.0.1 port={pooler.Port} dbname=pgbouncer user={Users.Admin} sslmode=disable";

    private static async Task<ToolResult> RunAdminAsync(PoolerProcess pooler, string file) =>
        await RunWithPassfileAsync(await DcpBinary.GetPathAsync(), ["admin", Conninfo(pooler), "SHOW VERSION"], file);

    private static Task<ToolResult> RunWithPassfileAsync(string program, string[] arguments, string file) =>
        Tool.RunAsync(
            program,
            arguments,
            environment: new Dictionary<string, string> { ["PGPASSFILE"] = file, ["PGPASSWORD"] = "" }
        );
}
