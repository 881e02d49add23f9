using Dcp.SystemTests.Support;
using Dcp.Workload.Database;
using Npgsql;

namespace Dcp.SystemTests.Demo;

public sealed class ScratchPostgresTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_scratch_database_accepts_its_user_and_is_removed_on_dispose()
    {
        string directory;
        int pid;
        await using (var postgres = await ScratchPostgres.StartAsync(new() { MaxConnections = 30 }, Cancellation))
        {
            directory = postgres.SocketDirectory;
            pid = postgres.Pid;
            await using NpgsqlConnection connection = new(GetConnectionString(postgres));
            await connection.OpenAsync(Cancellation);

            Assert.StartsWith("PostgreSQL ", postgres.Version, StringComparison.Ordinal);
            Assert.Equal("pgb", await ScalarAsync(connection, "select current_user"));
            Assert.Equal("50", await ScalarAsync(connection, "show max_connections"));
            Assert.Equal("on", await ScalarAsync(connection, "show fsync"));
            Assert.True(Directory.Exists($"/proc/{pid}"));
        }

        Assert.False(Directory.Exists(directory));
        Assert.False(Directory.Exists($"/proc/{pid}"));
    }

    [Fact]
    public async Task A_downloaded_PostgreSQL_runs_and_includes_its_clients()
    {
        using SharedTempDirectory folder = new();
        var programDirectory = await PostgresDownloader.DownloadAsync(folder["postgresql"], Cancellation);

        await using var postgres = await ScratchPostgres.StartAsync(
            new() { ProgramDirectory = programDirectory },
            Cancellation
        );

        await using NpgsqlConnection connection = new(GetConnectionString(postgres));
        await connection.OpenAsync(Cancellation);
        Assert.Equal(1, await ScalarAsync(connection, "select 1"));
        foreach (var client in (string[])["psql", "pgbench"])
            (await Tool.RunAsync(Path.Combine(programDirectory, client), ["--version"])).EnsureSuccess();
    }

    [Fact]
    public async Task Without_durability_nothing_waits_for_the_disk()
    {
        await using var postgres = await ScratchPostgres.StartAsync(new() { Durable = false }, Cancellation);
        await using NpgsqlConnection connection = new(GetConnectionString(postgres));
        await connection.OpenAsync(Cancellation);

        Assert.Equal("off", await ScalarAsync(connection, "show fsync"));
        Assert.Equal("off", await ScalarAsync(connection, "show synchronous_commit"));
    }

    [Fact]
    public async Task An_invalid_setting_is_reported_with_the_PostgreSQL_error()
    {
        ScratchPostgresOptions options = new()
        {
            Settings = new Dictionary<string, string> { ["work_mem"] = "nonsense" },
        };

        var error = await Assert.ThrowsAsync<DatabaseUnavailableException>(() =>
            ScratchPostgres.StartAsync(options, Cancellation)
        );

        Assert.Contains("work_mem", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_wrong_password_is_rejected()
    {
        await using var postgres = await ScratchPostgres.StartAsync(new(), Cancellation);
        NpgsqlConnectionStringBuilder login = new(GetConnectionString(postgres)) { Password = "wrong" };
        await using NpgsqlConnection connection = new(login.ConnectionString);

        var error = await Assert.ThrowsAsync<PostgresException>(() => connection.OpenAsync(Cancellation));

        Assert.Equal("28P01", error.SqlState);
    }

    private static string GetConnectionString(ScratchPostgres postgres) =>
        new NpgsqlConnectionStringBuilder
        {
            Host = postgres.Host,
            Port = postgres.Port,
            Username = postgres.User,
            Password = postgres.UserPassword,
            Database = postgres.Database,
            Pooling = false,
            Timeout = 60,
            CommandTimeout = 60,
        }.ConnectionString;

    private static async Task<object?> ScalarAsync(NpgsqlConnection connection, string sql)
    {
        await using NpgsqlCommand command = new(sql, connection);
        return await command.ExecuteScalarAsync(Cancellation);
    }
}
