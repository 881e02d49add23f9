using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Versions;

/// <summary>The timeline that a real standby shows to a user without privileges.</summary>
public sealed class FormerPrimaryTests
{
    public static TheoryData<int> SelectedVersions => PostgresVersions.ForLongTests;

    [Theory]
    [MemberData(nameof(SelectedVersions))]
    public async Task A_new_primary_that_returns_as_a_standby_keeps_the_old_one_out_of_use(int version)
    {
        await using var old = await PostgresServer.StartAsync(
            new()
            {
                ProgramDirectory = PostgresVersions.GetProgramDirectory(version),
                Hba = PostgresOptions.HbaForStandbys,
            }
        );
        await using var current = await old.StartStandbyAsync();
        await current.PromoteAsync();
        PoolerConfig config = new();
        config.Databases["app"] =
            $"host=127.0.0.1,127.0.0.1 port={old.Port},{current.Port} target_session_attrs=read-write";
        await using var pooler = await DcpProcess.StartAsync(config);
        await using var client = await pooler.ConnectAsync();
        Assert.Equal($"{current.Port}", await client.ScalarAsync("show port"));

        await current.KillAsync();
        await File.Create(Path.Combine(current.SocketDirectory, "data", "standby.signal")).DisposeAsync();
        await current.RestartAsync();
        var port = client.ScalarAsync("show port");
        await pooler.WaitForConsoleAsync("SHOW TARGETS", rows =>
            rows.Contains("has a higher timeline", StringComparison.Ordinal)
        );

        await current.PromoteAsync();
        Assert.Equal($"{current.Port}", await port);
    }
}
