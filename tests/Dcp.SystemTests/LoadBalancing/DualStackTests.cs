using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.LoadBalancing;

/// <summary>A name has addresses in both families, and its database listens only on 127.0.0.1.</summary>
public sealed class DualStackTests(PostgresFixture postgres)
{
    [Theory]
    [InlineData("")]
    [InlineData("check=tcp inter=100ms")]
    public async Task Only_a_dead_address_in_the_family_that_serves_is_a_problem(string check)
    {
        await PrivateHosts.SkipIfUnavailableAsync();
        using PrivateHosts hosts = new();
        hosts.Set("::1 db.example", "127.0.0.2 db.example", "127.0.0.1 db.example");
        PoolerConfig config = new() { Databases = { ["app"] = $"host=db.example port={postgres.Port} {check}" } };
        await using var pooler = await DcpProcess.StartWithCommandAsync(config, command => hosts.Wrap(command));

        // Each further connection may try another address.
        await Eventually.TrueAsync(async () =>
        {
            await using var client = await pooler.ConnectAsync();
            await client.ExecuteAsync("select 1");
            await pooler.ConsoleAsync("RECONNECT");
            var targets = (await pooler.ConsoleAsync("SHOW TARGETS")).Output;
            return targets.Split('\n').Count(row => row.Contains("DOWN", StringComparison.Ordinal)) == 2;
        });
        await pooler.WaitForProblemAsync("target|127.0.0.2:");

        Assert.DoesNotContain("::1", (await pooler.ConsoleAsync("SHOW PROBLEMS")).Output, StringComparison.Ordinal);
    }
}
