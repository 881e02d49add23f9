using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Pooler;

/// <summary>dcp runs with the heap limit that a container of 100 MB gives it.</summary>
public sealed class BoundedMemoryTests(PostgresFixture postgres)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Clients_that_prepare_too_much_are_refused_and_the_others_are_served()
    {
        await using var pooler = await StartAsync();
        await using var bystander = await pooler.ConnectAsync();
        await using var first = await pooler.ConnectAsync();
        await using var second = await pooler.ConnectAsync();
        await PrepareAsync(first, start: 0, count: 400);

        var error = await Assert.ThrowsAsync<PostgresException>(() => PrepareAsync(second, start: 400, count: 1200));

        Assert.Equal(PostgresErrorCodes.OutOfMemory, error.SqlState);
        await using var newcomer = await pooler.ConnectAsync();
        foreach (var client in new[] { bystander, first, newcomer })
            Assert.Equal("1", await client.ScalarAsync("select 1"));
        await pooler.WaitForLogAsync("of its heap limit of 75 MB");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Listeners_get_all_notifications_of_a_bulk_statement(bool isFromListener) =>
        AssertAllArriveAsync(20_000, isFromListener);

    [Fact]
    [Trait("Category", "Slow")]
    public Task Listeners_get_a_million_notifications_of_one_statement() =>
        AssertAllArriveAsync(1_000_000, isFromListener: true);

    private static async Task PrepareAsync(NpgsqlConnection client, int start, int count)
    {
        foreach (var number in Enumerable.Range(start, count))
        {
            await using NpgsqlCommand command = new($"select {number} /* {new string('x', 50_000)} */", client);
            await command.PrepareAsync(Token);
        }
    }

    private async Task AssertAllArriveAsync(int count, bool isFromListener)
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync();
        await using var first = await pooler.ConnectAsync(database);
        await using var second = await pooler.ConnectAsync(database);
        await using var other = await pooler.ConnectAsync(database);
        await first.ExecuteAsync("listen changes");
        await second.ExecuteAsync("listen changes");

        await Task.WhenAll(Task.Run(() => ReadAsync(first, null)), ReadAsync(second, isFromListener ? second : other));

        async Task ReadAsync(NpgsqlConnection listener, NpgsqlConnection? sender)
        {
            var (received, inOrder) = (0, 0);
            listener.Notification += (_, one) => inOrder += one.Payload.TrimEnd() == $"{++received}" ? 1 : 0;
            if (sender is not null)
                await sender.ExecuteAsync(
                    $"select count(pg_notify('changes', rpad(i::text, 330))) from generate_series(1, {count}) i"
                );
            while (received < count)
                Assert.True(await listener.WaitAsync(TimeSpan.FromMinutes(1), Token));
            Assert.Equal(count, inOrder);
        }
    }

    private Task<PoolerProcess> StartAsync() =>
        DcpProcess.StartWithCommandAsync(PoolerConfig.For(postgres.Server, ("pool_mode", "transaction")), command =>
            ["/usr/bin/env", $"DOTNET_GCHeapHardLimit={75 << 20:X}", .. command]
        );
}
