using Dcp.SystemTests.Isolation;
using Dcp.SystemTests.Support;
using Dcp.SystemTests.Wire;

namespace Dcp.SystemTests.Pooler;

/// <summary>A pool with one server connection, which the statement of a disconnected client occupies.</summary>
public sealed class AbandonedStatementTests(PostgresFixture postgres)
{
    private const string InsertSql = "insert into written select 1 from gate";

    private const string SchemaSql = """
        create table gate as select 1 as id;
        create table written (id int);
        create function write() returns int language plpgsql as $$ begin insert into written values (1); return 1; end $$;
        create view writing as select write() from gate;
        create procedure save() language plpgsql as $$ begin perform from gate; perform write(); commit; end $$
        """;

    private static readonly Request[] s_cancelableRequests =
    [
        Request.Query("select * from gate"),
        Request.Query("select * from gate for update"),
        Request.Query("copy gate to stdout"),
        Batch("with one as (select * from gate) select count(*) from one"),
        Request.Query($"begin; {InsertSql}"),
        Request.Pipeline([Request.Query("begin"), Request.Query(InsertSql)]),
        Batch("begin", InsertSql),
    ];

    private static readonly Request[] s_committingRequests =
    [
        Request.Query(InsertSql),
        Batch(InsertSql),
        Request.Query("select write() from gate"),
        Request.Query("select * from writing"),
        Request.Query($"with added as ({InsertSql} returning id) select * from added"),
        Request.Query("call save()"),
        Request.Query("insert into written values (1); select * from gate"),
        Request.Query($"begin; {InsertSql}; commit"),
        Batch("insert into written values (1)", "select * from gate"),
        Batch("begin", InsertSql, "commit"),
        Request.Pipeline([Batch("begin"), Batch("select write()"), Batch("table gate"), Batch("end")]),
    ];

    [Fact]
    public async Task An_abandoned_statement_is_canceled_for_a_waiting_client_unless_it_would_commit()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var direct = await postgres.ConnectAsync(database);
        await using var lockHolder = await postgres.ConnectAsync(database);
        await direct.ExecuteAsync(SchemaSql);
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 1))
        );
        await using var nextClient = await pooler.ConnectAsync(database);

        foreach (var request in s_cancelableRequests)
            Assert.Equal((request.Description, "0"), (request.Description, await AbandonAndCountBlockedAsync(request)));

        foreach (var request in s_committingRequests)
        {
            Assert.Equal((request.Description, "1"), (request.Description, await AbandonAndCountBlockedAsync(request)));
            Assert.Equal(
                (request.Description, 1),
                (request.Description, await direct.ExecuteAsync("delete from written"))
            );
        }

        Assert.Equal("1", await AbandonAndCountBlockedAsync(Request.Query("select * into copied from gate")));
        Assert.Equal("1", await direct.ScalarAsync("select count(*) from copied"));

        // Abandons the request behind a lock, and counts the statements that are left once the next client is served.
        async Task<string?> AbandonAndCountBlockedAsync(Request request)
        {
            await nextClient.ExecuteAsync("select 1");
            await lockHolder.ExecuteAsync("begin; lock gate");
            using (var departingClient = await RawClient.LogInAsync(pooler.Port, database, Users.Trust))
            {
                await departingClient.SendAsync(request);
                await direct.WaitUntilWaitingForLockAsync(database);
            }

            await nextClient.ExecuteAsync("select 1");
            var blockedCount = await direct.ScalarAsync(
                "select count(*) from pg_locks where relation = 'gate'::regclass "
                    + "and not granted and database = (select oid from pg_database where datname = current_database())"
            );
            // The second lock is granted when the abandoned transaction has ended.
            await lockHolder.ExecuteAsync("commit; begin; lock gate; commit");
            return blockedCount;
        }
    }

    private static Request Batch(params string[] statements) =>
        Request.Create(
            $"batch: {string.Join(", ", statements)}",
            1,
            [.. statements.SelectMany(sql => new[] { Send.Parse("", sql), Send.Bind(""), Send.Execute }), Send.Sync]
        );
}
