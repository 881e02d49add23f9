using Dcp.SystemTests.Isolation;
using Dcp.SystemTests.Support;
using Dcp.SystemTests.Wire;

namespace Dcp.SystemTests.Tenants;

/// <summary>
/// Clients run the same random transactions directly and through dcp, in two equal databases. After each, lastval and
/// currval must agree. <c>DCP_ID_SEEDS</c> chooses other seeds, as in "7 8 9".
/// </summary>
public sealed class IdTwinTests(PostgresFixture postgres)
{
    private const int ClientCount = 3,
        TransactionCount = 300;

    private readonly List<string> _history = [];

    /// <summary>Each connection caches its own range, so such ids are compared by their order of appearance.</summary>
    private readonly List<string> _directCachedIds = [],
        _pooledCachedIds = [];

    public static MatrixTheoryData<int, string> Cases =>
        new(
            (Environment.GetEnvironmentVariable("DCP_ID_SEEDS") ?? "2").Split(' ').Select(int.Parse),
            ["plain", "cached", "migrating"]
        );

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Tenants_get_the_ids_of_a_direct_connection(int seed, string profile)
    {
        var (direct, pooled) = (await CreateDatabaseAsync(profile), await CreateDatabaseAsync(profile));
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 1), ("track_sequences", "always"))
        );
        Random random = new(seed);
        TenantGrammar grammar = new(random);
        using var migrator = await LogInAsync("migrator", []);
        for (var generation = 0; generation < 3; generation++)
        {
            using Twin first = await LogInAsync("a", grammar.NextStartup()),
                second = await LogInAsync("b", grammar.NextStartup()),
                third = await LogInAsync("c", grammar.NextStartup());
            Twin[] clients = [first, second, third];
            for (var i = 0; i < TransactionCount / 3; i++)
            {
                if (profile == "migrating" && random.Next(12) == 0)
                    await CompareAsync(migrator, Request.Query(grammar.NextMigration()));

                var client = clients[random.Next(ClientCount)];
                foreach (var request in ToRequests(grammar.NextTransaction(), random))
                    await CompareAsync(client, request);
                if (client.Direct.IsInTransaction)
                    await CompareAsync(client, Request.Query("rollback"));

                // Without this write, the server would still have the client's own values.
                if (random.Next(4) > 0)
                    await CompareAsync(migrator, Request.Query("insert into orders values (default)"));
                await CompareValuesAsync(client);
            }
        }

        async Task<Twin> LogInAsync(string name, KeyValuePair<string, string>[] startup) =>
            new(
                $"{name} {string.Concat(startup)}",
                await RawClient.LogInAsync(postgres.Port, direct, Users.Admin, startup),
                await RawClient.LogInAsync(pooler.Port, pooled, Users.Admin, startup)
            );
    }

    /// <summary>A call can fail after a write in its own request, as the manual says, so it is sent alone.</summary>
    private static IEnumerable<Request> ToRequests(string[] statements, Random random) =>
        random.Next(statements.Any(sql => sql.Contains("lastval") || sql.Contains("currval")) ? 4 : 6) switch
        {
            < 2 => statements.Select(Request.Query),
            < 4 => statements.Select(Bind),
            4 => [Request.Query(string.Join("; ", statements))],
            _ => [Request.Pipeline(statements.Select(Bind))],
        };

    private static Request Bind(string sql) =>
        Request.Create(sql, 1, Send.Parse("", sql), Send.Bind(""), Send.Execute, Send.Sync);

    private static string Normalize(string cell, List<string> cachedIds)
    {
        // With a cached sequence, this error may have another SQLSTATE.
        if (cell.Contains("is not yet defined", StringComparison.Ordinal))
            return "undefined";
        if (!long.TryParse(cell, out var id) || id < TenantGrammar.FirstCachedId)
            return cell;

        if (!cachedIds.Contains(cell))
            cachedIds.Add(cell);
        return $"cached id {cachedIds.IndexOf(cell)}";
    }

    /// <summary>Compares lastval, and currval of each sequence for which the direct connection has a value.</summary>
    private async Task CompareValuesAsync(Twin client)
    {
        await CompareAsync(client, Request.Query("select lastval()"));
        var names = await client.Direct.QueryAsync("select public.defined_sequences()");
        await CompareAsync(
            client,
            Request.Query($"select n, currval(n) from unnest('{{{string.Join(',', names)}}}'::text[]) n")
        );
        _history.RemoveRange(_history.Count - 2, 2);
    }

    private async Task CompareAsync(Twin client, Request request)
    {
        var responses = await Task.WhenAll(client.Direct.QueryAsync(request), client.Pooled.QueryAsync(request));
        var (expected, actual) = (Format(responses[0], _directCachedIds), Format(responses[1], _pooledCachedIds));
        _history.Add($"{client.Name}: {request.Description} -> {expected}");
        if (expected != actual)
            Assert.Fail($"{string.Join('\n', _history.TakeLast(25))}\nThrough dcp: {actual}");

        static string Format(List<string> rows, List<string> cachedIds) =>
            string.Join(' ', rows.SelectMany(row => row.Split('|')).Select(cell => Normalize(cell, cachedIds)));
    }

    private async Task<string> CreateDatabaseAsync(string profile)
    {
        var database = await postgres.CreateDatabaseAsync();
        using var admin = await RawClient.LogInAsync(postgres.Port, database, Users.Admin);
        Assert.Empty(
            await admin.QueryAsync(
                $"""
                {TenantGrammar.GetSchemaSql(cacheSize: profile == "cached" ? 20 : 1)}
                create function defined_sequences() returns setof text language plpgsql as $$
                declare name text;
                begin
                    for name in {TenantGrammar.SequencesSql} loop
                        begin perform currval(name); return next name; exception when others then end;
                    end loop;
                end$$
                """
            )
        );
        return database;
    }

    private sealed record Twin(string Name, RawClient Direct, RawClient Pooled) : IDisposable
    {
        public void Dispose()
        {
            Direct.Dispose();
            Pooled.Dispose();
        }
    }
}
