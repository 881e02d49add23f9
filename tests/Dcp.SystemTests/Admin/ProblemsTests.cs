using System.Text.Json;
using Dcp.SystemTests.Isolation;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Admin;

/// <summary><c>dcp problems</c>, and the remedies that need a real database or real files.</summary>
public sealed class ProblemsTests(PostgresFixture postgres)
{
    [Fact]
    public async Task A_script_gets_the_current_problems_and_an_exit_code_despite_a_typo_in_the_file()
    {
        await using var pooler = await DcpProcess.StartAsync(PoolerConfig.For(postgres.Server));
        var file = Path.Combine(pooler.Directory, "pooler.ini");
        await File.AppendAllTextAsync(
            file,
            "\n[pgbouncer]\nmax_client_con = 5\n",
            TestContext.Current.CancellationToken
        );
        Assert.Matches("warning: .*max_client_con", (await RunAsync("admin", "PAUSE")).EnsureSuccess().Error);

        var paused = await RunAsync("problems", "--json");
        Assert.Equal(4, paused.ExitCode);
        Assert.Contains(JsonElement.Parse(paused.Output).EnumerateArray(), row =>
            row.GetProperty("remedy").GetString() == "Run RESUME."
        );
        (await RunAsync("problems", "--severity", "warning")).EnsureSuccess();

        (await pooler.ConsoleAsync("RESUME")).EnsureSuccess();
        Assert.Equal("no problems\n", (await RunAsync("problems")).EnsureSuccess().Output);
        await pooler.StopAsync();
        Assert.Equal(3, (await DcpProcess.RunAsync(["problems", pooler.Conninfo("pgbouncer")])).ExitCode);

        Task<ToolResult> RunAsync(params string[] words) => DcpProcess.RunAsync([.. words, "--config", file]);
    }

    [Fact]
    public async Task The_problem_of_a_mistyped_host_name_ends_when_the_file_is_corrected()
    {
        // An empty label fails without a query to a name server.
        var config = PoolerConfig.For(postgres.Server);
        config.Databases["app"] = $"host=db..invalid port={postgres.Port} check=tcp";
        await using var pooler = await DcpProcess.StartAsync(config);
        await pooler.WaitForProblemAsync("dns|db..invalid|");

        config.Databases["app"] = $"host=127.0.0.1 port={postgres.Port} check=tcp";
        await pooler.ReloadAsync(config);
        await pooler.WaitForEndOfProblemAsync("");
    }

    [Fact]
    public async Task A_pin_names_its_function_and_the_remedies_serve_the_waiting_client()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using (var admin = await postgres.ConnectAsync(database, Users.Admin))
            await admin.ExecuteAsync(
                """
                create function set_session_value(name text) returns void language plpgsql
                    as $$begin perform set_config(name, 'on', false); end$$;
                create function on_lease() returns trigger language plpgsql
                    as $$begin perform set_session_value('kea.audit'); return new; end$$;
                create table leases(id int);
                create trigger audit after insert on leases for each row execute function on_lease()
                """
            );
        var config = PoolerConfig.For(postgres.Server, ("default_pool_size", 1), ("max_db_connections", 1));
        config.Databases["a"] = config.Databases["b"] = $"host=127.0.0.1 port={postgres.Port} dbname={database}";
        await using var pooler = await DcpProcess.StartAsync(config);
        using var holderA = await InsertAsync("a");
        using var holderB = await InsertAsync("b");
        var (waiterA, waiterB) = (InsertAsync("a"), InsertAsync("b"));

        await pooler.WaitForProblemAsync("pinned|a/");
        Assert.Matches(
            "insert into leases.*set_session_value.* Raise pool_size and max_db_connections .*transaction_state = ignore"
                + ".*pinned_idle_timeout disconnects",
            await pooler.WaitForProblemAsync("pinned|b/")
        );

        config.Databases["a"] += " pool_size=3 max_db_connections=3";
        config.Databases["b"] += " transaction_state=ignore";
        await pooler.ReloadAsync(config);
        using var servedA = await waiterA;
        Assert.Equal(["on"], await holderA.QueryAsync("show kea.audit"));

        // Connected clients keep their mode, so the application restarts.
        holderB.Dispose();
        (await waiterB).Dispose();
        using var first = await InsertAsync("b");
        using var second = await InsertAsync("b");
        await pooler.WaitForEndOfProblemAsync("pinned|");

        async Task<RawClient> InsertAsync(string entry)
        {
            var client = await RawClient.LogInAsync(pooler.Port, entry, Users.Admin);
            Assert.Equal(["1"], await client.QueryAsync("insert into leases values (1) returning id"));
            return client;
        }
    }
}
