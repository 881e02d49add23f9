using Dcp.SystemTests.Cockroach.StandIn;
using Dcp.SystemTests.Isolation;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cockroach;

/// <summary>
/// The generated isolation cases with the ways and effects that CockroachDB has, against its stand-in. Each client has
/// a twin that is connected to the stand-in directly. The next client must see a new session.
/// </summary>
public sealed class GeneratedIsolationTests(PostgresFixture postgres)
{
    private const int Cases = 8;

    private static readonly string[] s_ways = (
        "statement set_config do_block do_block_with_function procedure sql_function plpgsql_function "
        + "function_in_function view trigger trigger_of_cascade column_default check_constraint row_policy copy_out "
        + "copy_in explain_analyze create_table_as with_query returning order_by"
    ).Split(' ');

    private static readonly string[] s_settings = (
        "timezone datestyle intervalstyle application_name statement_timeout search_path row_security "
        + "default_transaction_read_only bytea_output extra_float_digits hidden.tenant hidden.user_id"
    ).Split(' ');

    private static readonly string s_look =
        string.Concat(
            from name in s_settings
            select $"select '{name} = ' || coalesce(pg_catalog.current_setting('{name}', true), '') union all "
        )
        + "select 'cursor ' || name from pg_catalog.pg_cursors where is_holdable union all "
        + "select 'prepared ' || name from pg_catalog.pg_prepared_statements where from_sql";

    /// <summary>24.3 does not list its triggers.</summary>
    [Theory]
    [InlineData("v24.3.9")]
    [InlineData("v26.3.0")]
    public async Task Session_state_follows_its_client_and_reaches_no_other(string version)
    {
        var (pooled, direct) = await CreateShopsAsync();
        using StandInCluster cluster = new(postgres.Port, new StandInOptions { Nodes = 1, Version = version });
        PoolerConfig config = new();
        config.Databases["app"] = $"{cluster.Entry} dbname={pooled} pool_mode=transaction pool_size=1";
        config.Settings["query_wait_timeout"] = "10";
        config.Settings[PoolerConfig.AuditDelay] = "0";
        await using var pooler = await DcpProcess.StartAsync(config);
        using var observer = await RawClient.LogInAsync(pooler.Port, "app", Users.Trust);
        using var console = await RawClient.LogInAsync(pooler.Port, "pgbouncer", Users.Admin);
        using var twin = await RawClient.LogInAsync(cluster.Address, direct, Users.Trust);
        var fresh = await twin.AskAsync(s_look);
        List<string> differences = [];
        Random random = new(cluster.Version.ListsTriggers ? 1 : 2);
        var ways = s_ways.Where(name =>
            cluster.Version.ListsTriggers || name.Contains("trigger", StringComparison.Ordinal) || name == "copy_in"
        );
        foreach (var way in ways.Select(name => Way.All.Single(way => way.Name == name)))
        {
            for (var number = 0; number < Cases; number++)
            {
                await using Twins actor = new(await RawClient.LogInAsync(pooler.Port, "app", Users.Trust), twin, _ =>
                { });
                if (await PlayAsync(random, way, actor, observer, console, fresh) is { Length: > 0 } difference)
                    differences.Add($"{way}/{number}: {string.Join(" / ", actor.Story)}\n{difference}");
            }
        }

        Assert.True(differences.Count == 0, $"{differences.Count} differ:\n{string.Join('\n', differences.Take(5))}");
        Assert.DoesNotContain("could not read", pooler.Log, StringComparison.Ordinal);
    }

    /// <summary>Returns the first difference; empty if there is none.</summary>
    private static async Task<string> PlayAsync(
        Random random,
        Way way,
        Twins actor,
        RawClient observer,
        RawClient console,
        List<string> fresh
    )
    {
        Leaving[] possible = [.. Leaving.All.Where(leaving => Exists(way, leaving))];
        var leaving = possible[random.Next(possible.Length)];
        var sql = Spelling.Any(random, way.Sql(leaving, Leaving.All.IndexOf(leaving)));
        foreach (var request in Telling.Any(random, way, leaving, [sql], isPostgres: false))
        {
            if (await actor.TellAsync(request) is { Length: > 0 } answer)
                return answer;
        }

        if (actor.Direct.IsInTransaction)
            await actor.TellAsync(Request.Query("rollback"));

        // A client with a cursor, or with a setting whose name dcp cannot read, keeps the only server.
        var meanwhile = observer.AskAsync(s_look);
        while (!meanwhile.IsCompleted && !await IsolationStage.IsPinnedAsync(console))
            await Task.WhenAny(meanwhile, Task.Delay(5, TestContext.Current.CancellationToken));

        var own = await actor.TellAsync(Request.Query(s_look));
        await actor.Pooled.LeaveAsync();
        var seen = (await meanwhile).Concat(await observer.AskAsync(s_look)).Except(fresh).ToArray();
        return seen.Length > 0 ? $"    another client sees: {string.Join(", ", seen)}" : own;
    }

    /// <summary>CockroachDB's functions can only change settings. It has no channels and no session locks.</summary>
    private static bool Exists(Way way, Leaving leaving) =>
        leaving.Setting is { } name
            ? s_settings.Contains(name)
            : way == Way.Plain && leaving.Sql.Split(' ') is ["declare" or "prepare", ..] or [_, "all"];

    /// <summary>Two equal databases.</summary>
    private async Task<(string Pooled, string Direct)> CreateShopsAsync()
    {
        var direct = await postgres.CreateDatabaseAsync();
        await using (var admin = await postgres.ConnectAsync(direct, Users.Admin))
            await admin.ExecuteAsync(Shop.Schema);

        await using (var admin = await postgres.ConnectAsync("postgres", Users.Admin))
            await admin.ExecuteAsync($"create database {direct}_pooled template {direct}");

        return ($"{direct}_pooled", direct);
    }
}
