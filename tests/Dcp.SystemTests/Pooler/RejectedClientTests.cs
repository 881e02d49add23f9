using Dcp.SystemTests.Isolation;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Pooler;

/// <summary>Refused clients leave no data behind, and no client gets another one's data.</summary>
public sealed class RejectedClientTests(PostgresFixture postgres)
{
    private const int RejectedClientCount = 300;

    /// <summary>Otherwise clients without a password could fill lists and memory with names.</summary>
    [Theory]
    [InlineData("")]
    [InlineData(Users.Admin)]
    public async Task Rejected_clients_leave_no_data_behind(string authUser)
    {
        var database = await postgres.CreateDatabaseAsync();
        var webPort = Ports.Reserve();
        var config = PoolerConfig.For(
            postgres.Server,
            ("auth_type", "scram-sha-256"),
            ("auth_user", authUser),
            ("max_client_conn", 2 * RejectedClientCount)
        );
        config.ExtraSections = $"[web]\nlisten = 127.0.0.1:{webPort}\n";
        await using var pooler = await DcpProcess.StartAsync(config);
        await using var client = await pooler.ConnectAsync(database, Users.Scram);
        Assert.Equal("1", await client.ScalarAsync("select 1"));
        // One failure of each kind, so that the counters for all reasons exist.
        for (var i = 0; i < 3; i++)
            await AttemptLoginAsync(i);
        var namesBefore = await ListNamesAndSeriesAsync();

        await Parallel.ForAsync(
            3,
            RejectedClientCount,
            new ParallelOptions { MaxDegreeOfParallelism = 50 },
            async (i, _) => await AttemptLoginAsync(i)
        );

        // The last clients get their errors shortly before dcp removes their pools.
        await pooler.WaitForConsoleAsync("SHOW POOLS", pools => !pools.Contains("nowhere", StringComparison.Ordinal));
        Assert.Equal(namesBefore, await ListNamesAndSeriesAsync());

        async Task AttemptLoginAsync(int number)
        {
            var (databaseName, userName, password) = (number % 3) switch
            {
                0 => ($"nowhere{number}", $"nobody{number}", Users.Password),
                1 => ($"nowhere{number}", Users.Scram, "wrong"),
                _ => (database, $"nobody{number}", Users.Password),
            };
            await Assert.ThrowsAsync<PostgresException>(() => pooler.ConnectAsync(databaseName, userName, password));
        }

        async Task<string> ListNamesAndSeriesAsync()
        {
            List<string> names = [];
            foreach (var subject in (string[])["POOLS", "DATABASES", "USERS"])
            {
                var rows = (await pooler.ConsoleAsync($"SHOW {subject}")).EnsureSuccess().Lines;
                names.AddRange(rows.Select(row => $"{subject} {string.Join('|', row.Split('|').Take(2))}"));
            }

            using HttpClient httpClient = new();
            var metrics = await httpClient.GetStringAsync(
                new Uri($"http://127.0.0.1:{webPort}/metrics"),
                TestContext.Current.CancellationToken
            );
            Assert.Contains($"\"{database}/{Users.Scram}\"", metrics, StringComparison.Ordinal);
            names.AddRange(
                metrics
                    .Split('\n')
                    .Where(line => !line.StartsWith('#'))
                    .Select(line => line[..(line.LastIndexOf(' ') + 1)])
            );
            return string.Join('\n', names);
        }
    }

    [Fact]
    public async Task A_rejected_login_does_not_reveal_whether_the_database_exists()
    {
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("auth_type", "scram-sha-256"), ("auth_user", Users.Admin))
        );

        var existingError = await GetLoginErrorAsync(await postgres.CreateDatabaseAsync());

        Assert.Equal("SASL authentication failed", existingError.Message);
        Assert.Equal(existingError, await GetLoginErrorAsync("nowhere"));

        async Task<(string State, string Message, string? Detail)> GetLoginErrorAsync(string database)
        {
            var error = await Assert.ThrowsAsync<PostgresException>(() => pooler.ConnectAsync(database, "nobody"));
            return (error.SqlState, error.MessageText, error.Detail);
        }
    }

    [Fact]
    public async Task An_overlong_user_or_database_name_is_rejected_with_a_reason()
    {
        await using var pooler = await DcpProcess.StartAsync(PoolerConfig.For(postgres.Server));
        var (longestName, tooLongName) = (new string('x', 255), new string('x', 256));
        const string reason = "user and database names are limited to 255 characters";

        foreach (
            var (database, user) in (ValueTuple<string, string>[])[("app", tooLongName), (tooLongName, Users.Trust)]
        )
        {
            var error = await Assert.ThrowsAsync<PostgresException>(() => pooler.ConnectAsync(database, user));
            Assert.Equal(reason, error.MessageText);
        }

        var unknownUserError = await Assert.ThrowsAsync<PostgresException>(() =>
            pooler.ConnectAsync("app", longestName)
        );
        Assert.NotEqual(reason, unknownUserError.MessageText);
    }

    [Theory]
    [InlineData("KILL", "RESUME")]
    [InlineData("PAUSE", "RESUME")]
    [InlineData("RECONNECT", null)]
    public async Task A_new_client_gets_the_database_s_current_parameters(string command, string? followUpCommand)
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var admin = await postgres.ConnectAsync("postgres", Users.Admin);
        await using var pooler = await DcpProcess.StartAsync(PoolerConfig.For(postgres.Server));
        foreach (var zone in (string[])["Europe/Berlin", "Asia/Tokyo"])
        {
            await admin.ExecuteAsync($"alter database {database} set timezone = '{zone}'");
            using (var earlierClient = await RawClient.LogInAsync(pooler.Port, database, Users.Trust))
                await earlierClient.QueryAsync("select 1");
            (await pooler.ConsoleAsync($"{command} {database}")).EnsureSuccess();
            if (followUpCommand is not null)
                (await pooler.ConsoleAsync($"{followUpCommand} {database}")).EnsureSuccess();

            using var client = await RawClient.LogInAsync(pooler.Port, database, Users.Trust);
            Assert.Equal(zone, client.Parameters["TimeZone"]);
            Assert.Equal([zone], await client.QueryAsync("show timezone"));
        }
    }
}
