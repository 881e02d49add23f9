using Dcp.SystemTests.Support;
using Dcp.Workload.Results;
using Dcp.Workload.Running;

namespace Dcp.SystemTests.Workload.Script;

public sealed class ThinkTimeTests(PostgresFixture postgres) : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("dcp-think").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    /// <summary>The run lasts 3 s, and its grace period 4 s.</summary>
    [Theory]
    [InlineData("select 1;\n\\sleep 1000 s", 0)]
    [InlineData("begin;\n\\sleep 1000 s\ncommit;", 0)]
    [InlineData("\\sleep 6500 ms\nselect pg_sleep(1);\n\\sleep 1000 s", 0)]
    [InlineData("\\sleep 4 s\nselect pg_sleep(60);", 2)]
    [InlineData("\\sleep 1 ms\nselect pg_sleep(60);\n\\sleep 1 s", 2)]
    public async Task At_the_end_only_a_statement_without_an_answer_damages_the_run(string script, int hungClients)
    {
        var path = Path.Combine(_directory, "think.sql");
        await File.WriteAllTextAsync(path, script, TestContext.Current.CancellationToken);
        RunOptions options = new()
        {
            Workload = path,
            Uri = FlightsFixture.GetUri(postgres.Port, await postgres.CreateDatabaseAsync(), Users.Scram),
            Connections = 2,
            Workers = 1,
            Duration = TimeSpan.FromSeconds(3),
            GracePeriod = TimeSpan.FromSeconds(4),
            Launcher = new InProcessLauncher(),
        };

        var result = await new WorkloadRunner(TimeProvider.System).RunAsync(
            options,
            null,
            TestContext.Current.CancellationToken
        );

        Assert.Equal(hungClients, result.Errors.Sum(error => error.Count));
        Assert.Equal(hungClients > 0, RunDamage.Describe(result) is not null);
        Assert.All(result.Operations, operation => Assert.Equal(0, operation.Count));
    }
}
