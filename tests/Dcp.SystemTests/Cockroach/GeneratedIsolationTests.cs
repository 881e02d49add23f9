using Dcp.SystemTests.Cockroach.Fake;
using Dcp.SystemTests.Isolation;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cockroach;

/// <summary>
/// The generated isolation cases with the leak vectors and state kinds that CockroachDB has, against its fake. Each
/// client has a twin that is connected to the fake directly. The next client must see a new session.
/// </summary>
public sealed class GeneratedIsolationTests(PostgresFixture postgres)
{
    private const int CasesPerVector = 8;

    private static readonly string[] s_vectorNames = (
        "statement set_config do_block do_block_with_function procedure sql_function plpgsql_function "
        + "function_in_function view trigger trigger_of_cascade column_default check_constraint row_policy copy_out "
        + "copy_in explain_analyze create_table_as with_query returning order_by"
    ).Split(' ');

    private static readonly string[] s_settingNames = (
        "timezone datestyle intervalstyle application_name statement_timeout search_path row_security "
        + "default_transaction_read_only bytea_output extra_float_digits hidden.tenant hidden.user_id"
    ).Split(' ');

    private static readonly string s_sessionStateSql =
        string.Concat(
            from name in s_settingNames
            select $"select '{name} = ' || coalesce(pg_catalog.current_setting('{name}', true), '') union all "
        )
        + "select 'cursor ' || name from pg_catalog.pg_cursors where is_holdable union all "
        + "select 'prepared ' || name from pg_catalog.pg_prepared_statements where from_sql";

    /// <summary>Version 24.3 is included because its pg_trigger is empty.</summary>
    [Theory]
    [InlineData("v24.3.9")]
    [InlineData("v26.3.0")]
    public async Task Session_state_follows_its_client_and_reaches_no_other(string version)
    {
        var (pooledDatabase, directDatabase) = await CreateShopDatabasesAsync();
        using FakeCluster cluster = new(postgres.Port, new FakeClusterOptions { NodeCount = 1, Version = version });
        PoolerConfig config = new();
        config.Databases["app"] = $"{cluster.EntryOptions} dbname={pooledDatabase} pool_mode=transaction pool_size=1";
        config.Settings["query_wait_timeout"] = "10";
        config.Settings[PoolerConfig.AuditDelaySetting] = "0";
        await using var pooler = await DcpProcess.StartAsync(config);
        using var observer = await RawClient.LogInAsync(pooler.Port, "app", Users.Trust);
        using var console = await RawClient.LogInAsync(pooler.Port, "pgbouncer", Users.Admin);
        using var directClient = await RawClient.LogInAsync(cluster.Address, directDatabase, Users.Trust);
        var freshState = await directClient.QueryAsync(s_sessionStateSql);
        List<string> differences = [];
        Random random = new(cluster.Version.ListsTriggers ? 1 : 2);
        var vectors = s_vectorNames.Where(name =>
            cluster.Version.ListsTriggers || name.Contains("trigger", StringComparison.Ordinal) || name == "copy_in"
        );
        foreach (var vector in vectors.Select(name => LeakVector.All.Single(vector => vector.Name == name)))
        {
            for (var number = 0; number < Effort.Scale(CasesPerVector); number++)
            {
                await using TwinClient actor = new(
                    await RawClient.LogInAsync(pooler.Port, "app", Users.Trust),
                    directClient,
                    _ => { }
                );
                if (
                    await RunScenarioAsync(random, vector, actor, observer, console, freshState) is
                    { Length: > 0 } difference
                )
                    differences.Add($"{vector}/{number}: {string.Join(" / ", actor.Trace)}\n{difference}");
            }
        }

        Assert.True(differences.Count == 0, $"{differences.Count} differ:\n{string.Join('\n', differences.Take(5))}");
        Assert.DoesNotContain("could not read", await pooler.StopAndReadLogAsync(), StringComparison.Ordinal);
    }

    /// <summary>Returns the first difference; empty if there is none.</summary>
    private static async Task<string> RunScenarioAsync(
        Random random,
        LeakVector vector,
        TwinClient actor,
        RawClient observer,
        RawClient console,
        List<string> freshState
    )
    {
        StateKind[] supportedKinds = [.. StateKind.All.Where(kind => IsSupported(vector, kind))];
        var kind = supportedKinds[random.Next(supportedKinds.Length)];
        var sql = SqlSpelling.Randomize(random, vector.GetSql(kind, StateKind.All.IndexOf(kind)));
        foreach (var request in SendMode.CreateRandom(random, vector, kind, [sql], isPostgres: false))
        {
            if (await actor.SendToBothAsync(request) is { Length: > 0 } difference)
                return difference;
        }

        if (actor.Direct.IsInTransaction)
            await actor.SendToBothAsync(Request.Query("rollback"));

        // A client with a cursor, or with a setting whose name dcp cannot read, keeps the only server.
        var concurrentObservation = observer.QueryAsync(s_sessionStateSql);
        await Eventually.CompletedOrTrueAsync(concurrentObservation, () => IsolationFixture.IsPinnedAsync(console));

        var actorDifference = await actor.SendToBothAsync(Request.Query(s_sessionStateSql));
        await actor.Pooled.TerminateAsync();
        var leakedState = (await concurrentObservation)
            .Concat(await observer.QueryAsync(s_sessionStateSql))
            .Except(freshState)
            .ToArray();
        return leakedState.Length > 0 ? $"    another client sees: {string.Join(", ", leakedState)}" : actorDifference;
    }

    /// <summary>CockroachDB's functions can only change settings. It has no channels and no session locks.</summary>
    private static bool IsSupported(LeakVector vector, StateKind kind) =>
        kind.SettingName is { } name
            ? s_settingNames.Contains(name)
            : vector == LeakVector.Plain && kind.Sql.Split(' ') is ["declare" or "prepare", ..] or [_, "all"];

    /// <summary>Two equal databases.</summary>
    private async Task<(string Pooled, string Direct)> CreateShopDatabasesAsync()
    {
        var directDatabase = await postgres.CreateDatabaseAsync();
        await using (var admin = await postgres.ConnectAsync(directDatabase, Users.Admin))
            await admin.ExecuteAsync(ShopSchema.Sql);

        await using (var admin = await postgres.ConnectAsync("postgres", Users.Admin))
            await admin.ExecuteAsync($"create database {directDatabase}_pooled template {directDatabase}");

        return ($"{directDatabase}_pooled", directDatabase);
    }
}
