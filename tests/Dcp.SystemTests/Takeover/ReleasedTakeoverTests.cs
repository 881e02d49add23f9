using Dcp.SystemTests.Isolation;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Takeover;

/// <summary>An upgrade takes over the last release. DCP_TEST_RELEASED names its executable.</summary>
[Trait("Category", "Slow")]
public sealed class ReleasedTakeoverTests(PostgresFixture postgres) : IDisposable
{
    private readonly SharedTempDirectory _directory = new();

    private static string ReleasedBinary => Environment.GetEnvironmentVariable("DCP_TEST_RELEASED") ?? "";

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("transaction")]
    [InlineData("session")]
    public async Task Clients_of_the_last_release_keep_their_sessions(string poolMode)
    {
        var cancellation = TestContext.Current.CancellationToken;
        var database = await postgres.CreateDatabaseAsync();
        var config = PoolerConfig.For(postgres.Server, ("unix_socket_dir", _directory.Path), ("pool_mode", poolMode));
        await using var released = await StartReleasedAsync(config);
        await using var client = await released.ConnectAsync(database, Users.Trust);
        await client.ExecuteAsync("set app.tenant = 'seven'");
        await client.ExecuteAsync("prepare twice(int) as select 2 * $1");
        await using NpgsqlCommand prepared = new("select current_setting('app.tenant')", client);
        await prepared.PrepareAsync(cancellation);
        await using var pinnedClient = await released.ConnectAsync(database, Users.Trust);
        await pinnedClient.ExecuteAsync("create temp table mine as select 1 as one");
        await pinnedClient.ExecuteAsync("listen news");

        await using var successor = await DcpProcess.TakeOverAsync(config, released);

        await using var newClient = await successor.ConnectAsync(database, Users.Trust);
        List<string> payloads = [];
        pinnedClient.Notification += (_, notification) => payloads.Add(notification.Payload);
        await newClient.ExecuteAsync("notify news, 'upgraded'");
        await pinnedClient.WaitAsync(Tool.DefaultTimeout, cancellation);
        Assert.Equal(["upgraded"], payloads);
        Assert.Equal("1", await pinnedClient.ScalarAsync("select one from mine"));

        // In transaction pooling, the old process serves this client until it disconnects.
        await pinnedClient.CloseAsync();
        Assert.Equal(0, await released.WaitForExitAsync());
        Assert.Equal("seven", await prepared.ExecuteScalarAsync(cancellation));
        Assert.Equal("42", await client.ScalarAsync("execute twice(21)"));
        Assert.Equal("", await newClient.ScalarAsync("select coalesce(current_setting('app.tenant', true), '')"));
    }

    [Fact]
    public async Task Prepared_statements_keep_their_meaning_in_an_upgrade_and_in_a_rollback()
    {
        var config = PoolerConfig.For(postgres.Server, ("unix_socket_dir", _directory.Path));
        await using var released = await StartReleasedAsync(config);
        using var client = await RawClient.LogInAsync(released.Port, "app", Users.Admin);
        await PreparedTakeoverTests.PrepareInTwoZonesAsync(client);

        await using var successor = await DcpProcess.TakeOverAsync(config, released);
        Assert.Equal(0, await released.WaitForExitAsync());
        await PreparedTakeoverTests.AssertZonesAreKeptAsync(client);

        await using var rollback = await DcpProcess.StartWithCommandAsync(
            config,
            command => [_directory[Path.GetFileName(ReleasedBinary)], .. command[1..], "-R"],
            released.Port
        );
        Assert.Equal(0, await successor.WaitForExitAsync());
        await PreparedTakeoverTests.AssertZonesAreKeptAsync(client);
    }

    [Fact]
    public async Task Busy_clients_of_the_last_release_keep_their_settings_and_prepared_statements()
    {
        var cancellation = TestContext.Current.CancellationToken;
        var config = PoolerConfig.For(postgres.Server, ("unix_socket_dir", _directory.Path), ("default_pool_size", 4));
        await using var released = await StartReleasedAsync(config);
        await using var pinnedClient = await released.ConnectAsync("app", Users.Admin);
        await pinnedClient.ExecuteAsync("create temp table mine as select 1 as one");
        var counts = new int[8];
        TaskCompletionSource stop = new();
        Task[] workers = [.. Enumerable.Range(0, counts.Length).Select(WorkAsync)];
        await WaitForProgressAsync();

        await using var successor = await DcpProcess.TakeOverAsync(config, released);

        // Until then, a console connection can reach the old process.
        await successor.WaitForLogAsync("takeover: accepting clients");
        await successor.WaitForConsoleAsync("SHOW PROBLEMS", problems =>
            problems.Contains("still has 1 client ", StringComparison.Ordinal)
        );
        await WaitForProgressAsync();
        Assert.Equal("1", await pinnedClient.ScalarAsync("select one from mine"));
        await pinnedClient.CloseAsync();
        Assert.Equal(0, await released.WaitForExitAsync());
        await WaitForProgressAsync();
        stop.SetResult();
        await Task.WhenAll(workers);

        async Task WaitForProgressAsync()
        {
            int[] goals = [.. counts.Select(count => count + 5)];
            await Eventually.TrueAsync(
                () =>
                    workers.Any(worker => worker.IsFaulted) || counts.Zip(goals).All(pair => pair.First >= pair.Second),
                () => released.Log
            );
            await Task.WhenAll(workers.Where(worker => worker.IsFaulted));
        }

        async Task WorkAsync(int tenant)
        {
            await using var client = await released.ConnectAsync("app", Users.Admin);
            await client.ExecuteAsync($"set app.tenant = '{tenant}'; set work_mem = '{tenant + 1}MB'");
            await client.ExecuteAsync($"prepare plus(int) as select {tenant} + $1");
            await using NpgsqlCommand prepared = new(
                "select current_setting('app.tenant') || ' ' || current_setting('work_mem'), pg_sleep(0.01)",
                client
            );
            await prepared.PrepareAsync(cancellation);
            for (; !stop.Task.IsCompleted; counts[tenant]++)
            {
                Assert.Equal($"{tenant} {tenant + 1}MB", await prepared.ExecuteScalarAsync(cancellation));
                Assert.Equal($"{tenant + 100}", await client.ScalarAsync("execute plus(100)"));
            }
        }
    }

    private Task<PoolerProcess> StartReleasedAsync(PoolerConfig config)
    {
        var binary = ReleasedBinary;
        Assert.True(File.Exists(binary), "DCP_TEST_RELEASED must name the last release; ./test --slow builds it");

        // The pooler's account may be unable to reach the checkout.
        DcpBinary.Copy(Directory.GetFiles(Path.GetDirectoryName(binary)!), _directory.Path);
        return DcpProcess.StartWithCommandAsync(config, command =>
            [_directory[Path.GetFileName(binary)], .. command[1..]]
        );
    }
}
