using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Workload;

/// <summary>The changes that <c>dcp workload compare</c> makes to a database before each run.</summary>
public sealed class ComparisonPreparationTests(PostgresFixture postgres)
{
    [Fact]
    public async Task Only_the_workload_s_tables_are_vacuumed_and_they_are_named()
    {
        var (database, uri) = await WorkloadDatabase.CreateAsync(postgres, "ledger");
        (
            await Tool.PsqlAsync(uri, "create table other as select 1; insert into dcp_ledger default values")
        ).EnsureSuccess();
        await using var admin = await postgres.ConnectAsync(database, Users.Admin);
        await Eventually.MatchAsync(
            () => admin.ScalarAsync("select count(*) from pg_stat_user_tables where n_mod_since_analyze > 0"),
            count => count == "2"
        );

        var output = await CompareAsync($"a={uri},b={uri}");

        Assert.StartsWith("a: vacuuming and analyzing public.dcp_ledger\n", output, StringComparison.Ordinal);
        Assert.Equal("0", await admin.ScalarAsync("select pg_stat_get_vacuum_count('other'::regclass)"));
    }

    [Fact]
    public async Task A_target_with_its_own_database_is_reloaded_too()
    {
        var (_, first) = await WorkloadDatabase.CreateAsync(postgres, "ledger");
        var (database, second) = await WorkloadDatabase.CreateAsync(postgres, "ledger");
        await using var admin = await postgres.ConnectAsync(database, Users.Admin);
        await admin.ExecuteAsync("insert into dcp_ledger default values");

        await CompareAsync($"a={first},b={second} --init");

        Assert.Equal("1", await admin.ScalarAsync("select count(*) from dcp_ledger"));
    }

    private static async Task<string> CompareAsync(string targets)
    {
        var command = $"workload compare ledger -i 1 --rounds 1 --pause 0 --no-control --targets {targets}";
        return (await DcpProcess.RunAsync(command.Split(' '))).EnsureSuccess().Output;
    }
}
