using System.Buffers;
using Dcp.SystemTests.Support;
using Dcp.SystemTests.Wire;
using Dcp.Wire;

namespace Dcp.SystemTests.Pooler;

/// <summary>An entry moves to a copy of its database while clients have prepared statements.</summary>
public sealed class BlueGreenTests(PostgresFixture postgres)
{
    private const string Schema =
        "create type state as enum ('1'); create table orders (id int, state state); insert into orders values (1, '1')";

    private const string BuiltInTypesSql = "select id from orders where id = $1";

    private static readonly string[] s_userTypeSql =
    [
        "select * from orders where id = $1",
        "select id from orders where state = $1",
        "insert into orders values (2, $1)",
        "insert into orders values ($1::int + 1, '1') returning state",
    ];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_clients_with_outdated_type_OIDs_have_to_connect_again(bool hasSameOids)
    {
        var blue = await CreateDatabaseAsync();
        var green = hasSameOids ? $"{blue}_copy" : await CreateDatabaseAsync();
        await using var direct = await postgres.ConnectAsync(user: Users.Admin);
        if (hasSameOids)
            await direct.ExecuteAsync($"create database {green} template {blue}");
        await using var pooler = await DcpProcess.StartAsync(GetConfig(blue));
        using var unaffected = await PrepareAsync(pooler, BuiltInTypesSql);
        var clients = await Task.WhenAll(s_userTypeSql.Select(sql => PrepareAsync(pooler, sql)));

        (await pooler.ConsoleAsync("PAUSE shop")).EnsureSuccess();
        await pooler.ReloadAsync(GetConfig(green));
        (await pooler.ConsoleAsync("RESUME shop")).EnsureSuccess();

        Assert.Null(await ExecuteAsync(unaffected));
        foreach (var (client, sql) in clients.Zip(s_userTypeSql))
        {
            using (client)
                Assert.Equal((sql, hasSameOids ? null : "E SFATAL|C57P01"), (sql, await ExecuteAsync(client)));
            using var reconnected = await PrepareAsync(pooler, sql);
            Assert.Null(await ExecuteAsync(reconnected));
        }

        await using var onGreen = await postgres.ConnectAsync(green);
        Assert.Equal(hasSameOids ? "4" : "2", await onGreen.ScalarAsync("select count(*) from orders where id = 2"));
    }

    [Fact]
    public async Task Without_a_move_a_changed_result_is_an_ordinary_error()
    {
        var database = await CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(GetConfig(database));
        using var client = await PrepareAsync(pooler, s_userTypeSql[0]);
        await using var direct = await postgres.ConnectAsync(database);
        await direct.ExecuteAsync("alter table orders add note text");
        await pooler.ReloadAsync(GetConfig(database));
        (await pooler.ConsoleAsync("RECONNECT")).EnsureSuccess();

        Assert.Contains("C0A000", await ExecuteAsync(client), StringComparison.Ordinal);
    }

    private static async Task<WireClient> PrepareAsync(PoolerProcess pooler, string sql)
    {
        var client = await WireClient.LogInAsync(pooler.Port, "shop");
        Assert.Null(await RunAsync(client, Send.Parse("s", sql)));
        return client;
    }

    private static Task<string?> ExecuteAsync(WireClient client) => RunAsync(client, Send.Bind("s", "1"), Send.Execute);

    /// <summary>Returns the client's first error, or null.</summary>
    private static async Task<string?> RunAsync(WireClient client, params Action<IBufferWriter<byte>>[] messages)
    {
        await client.SendMessagesAsync([.. messages, Send.Sync]);
        var isReady = await client.ReadUntilAsync(BackendCode.ReadyForQuery, 1);
        return client.Received.Find(line => line.StartsWith('E')) ?? (isReady ? null : "closed without an error");
    }

    private async Task<string> CreateDatabaseAsync()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var direct = await postgres.ConnectAsync(database);
        await direct.ExecuteAsync(Schema);
        return database;
    }

    private PoolerConfig GetConfig(string database)
    {
        var config = PoolerConfig.For(postgres.Server, ("pool_mode", "transaction"), ("auth_type", "trust"));
        config.Databases["shop"] = $"host=127.0.0.1 port={postgres.Port} dbname={database}";
        return config;
    }
}
