using Dcp.Bench;
using Dcp.Bench.Cores;
using static Dcp.Bench.Cores.CoresDatabase;

namespace Dcp.Tests.Bench;

public sealed class CoresLoadTests
{
    [Theory]
    [InlineData("simple")]
    [InlineData("extended")]
    [InlineData("prepared")]
    [InlineData("traced")]
    [InlineData("rows")]
    public async Task More_clients_than_servers_finish_without_an_error(string mode)
    {
        CoresOptions options = new()
        {
            Clients = [4],
            PoolSize = 2,
            Mode = mode,
        };
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        timeout.CancelAfter(TimeSpan.FromMinutes(1));

        await CoresRunner.RunFixedCountAsync(options, 200, timeout.Token);
    }

    [Fact]
    public async Task An_error_ends_the_run()
    {
        CoresQuota quota = new(10);
        CoresClient client = new(CoresRequests.ForMode("simple"), quota);

        Assert.True(client.Respond([.. Message('E', "SERROR\0Mno\0\0"), .. Message('Z', "I")]).IsEmpty);
        await Assert.ThrowsAsync<BenchException>(() => quota.Done);
    }

    [Fact]
    public void An_unknown_query_gets_an_empty_result_once_fully_received()
    {
        CoresDatabase database = new();
        database.Respond(new CoresClient(CoresRequests.ForMode("simple")).InitialBytes.Span);
        var query = Message('Q', "SELECT oid FROM pg_proc\0");

        Assert.True(database.Respond(query.AsSpan(..3)).IsEmpty);
        Assert.True(database.Respond(query.AsSpan(3..9)).IsEmpty);
        Assert.Equal(
            [.. Message('T', "\0\0"), .. Message('C', "SELECT 0\0"), .. Message('Z', "I")],
            database.Respond(query.AsSpan(9..)).ToArray()
        );
    }
}
