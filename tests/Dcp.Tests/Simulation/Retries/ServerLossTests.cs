using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>
/// The loss of a server is either hidden from its client, or disconnects it. In the scripted database, <c>values</c> is
/// a read, and <c>notify</c> a write whose commits are counted.
/// </summary>
public sealed class ServerLossTests
{
    internal const string ReadSql = "values read 0 1 3";
    internal const string WriteSql = "notify log, 'once'";
    internal const string ReplayOption = "retry_transactions=3";

    private static readonly ErrorFields s_shutdownError = ErrorFields.Fatal(
        SqlState.AdminShutdown,
        "terminating connection due to administrator command"
    );

    public enum Fault
    {
        FastShutdown,
        ImmediateShutdown,
        BrokenConnection,
        HostCrash,
        ProcessCrash,
    }

    [Theory]
    [InlineData(ReadSql, Fault.FastShutdown, false)]
    [InlineData(ReadSql, Fault.FastShutdown, true)]
    [InlineData(ReadSql, Fault.ImmediateShutdown, false)]
    [InlineData(ReadSql, Fault.BrokenConnection, true)]
    [InlineData("begin", Fault.FastShutdown, false)]
    [InlineData("begin", Fault.HostCrash, true)]
    [InlineData("begin", Fault.ProcessCrash, false)]
    public async Task A_read_or_a_begin_is_repeated_by_default(string sql, Fault fault, bool isExtended)
    {
        await using var world = Start();
        var client = world.Login();
        client.Execute("set app.tenant to 7");
        client.Execute("echo the server has the setting");

        var response = ExecuteWithFault(world, client, sql, fault, isExtended);

        Assert.Equal(sql == ReadSql ? "SELECT 1" : "BEGIN", response.Tag);
        Assert.Empty(response.Notices);
        Assert.Equal("7", client.Execute("show app.tenant").Row);
        Assert.Equal(1, GetCounters(world).RequestRetries);
        Assert.Equal(sql == ReadSql ? TransactionStatus.Idle : TransactionStatus.InTransaction, response.Status);
        Assert.Equal(sql == ReadSql, world.Database.Queries.Contains("BEGIN READ ONLY"));
        world.AssertClean();
    }

    [Theory]
    [InlineData("", "25006")]
    [InlineData("", "P0001")]
    [InlineData(ReplayOption, "25006")]
    public async Task A_repeated_read_that_fails_has_an_unknown_outcome(string entryOptions, string sqlState)
    {
        await using var world = Start(entryOptions);
        var client = world.Login();
        SendWithFault(world, client, ReadSql, Fault.BrokenConnection, clearsHang: false);

        world
            .Database.Backends.Single()
            .SendUnsolicited(output =>
                BackendMessages.WriteErrorResponse(output, ErrorFields.Error(sqlState, "refused"))
            );
        world.Run();

        AssertDisconnected(client, "08007", "(outcome unknown");
        Assert.Equal("The database reported: refused", client.FatalError!.Detail);
        world.AssertClean();
    }

    [Fact]
    [WholeRequests("The server must receive the whole pipeline before it is lost.")]
    public async Task Only_the_requests_that_the_lost_server_had_are_repeated_read_only()
    {
        await using var world = Start();
        var client = world.Login();
        world.Database.SetStalled(true);
        client.Send(output =>
        {
            FrontendMessages.WriteQuery(output, ReadSql);
            FrontendMessages.WriteQuery(output, "show TimeZone");
            FrontendMessages.WriteQuery(output, ReadSql);
        });
        world.Run();
        InjectFault(world, Fault.FastShutdown);
        client.SendQuery(WriteSql);
        world.Run();

        Assert.All(Enumerable.Range(0, 4), _ => Assert.Null(client.ReadResponse().Error));
        Assert.Equal(
            ["BEGIN READ ONLY", ReadSql, "COMMIT", "show TimeZone", "BEGIN READ ONLY", ReadSql, "COMMIT", WriteSql],
            world.Database.Queries.Where(sql => !sql.Contains("pg_", StringComparison.Ordinal))
        );
        world.AssertClean();
    }

    [Fact]
    public async Task A_query_for_the_access_mode_is_not_repeated_read_only()
    {
        await using var world = Start();
        var client = world.Login();

        SendWithFault(world, client, "select 'transaction_read_only'", Fault.FastShutdown);

        AssertDisconnected(client, "08006", "server conn crashed?");
        world.AssertClean();
    }

    [Fact]
    public async Task A_read_is_repeated_only_once()
    {
        await using var world = Start();
        var client = world.Login();
        world.Database.HangOnText = ReadSql;
        client.SendQuery(ReadSql);
        for (var i = 0; i < 2; i++)
        {
            world.AdvanceSeconds(2);
            InjectFault(world, Fault.FastShutdown);
        }

        AssertDisconnected(client, "08006", "server conn crashed?");
        Assert.Equal(2, world.Database.GetExecuted(ReadSql).Count());
        world.AssertClean();
    }

    [Theory]
    [InlineData("", Fault.HostCrash)]
    [InlineData("", Fault.ProcessCrash)]
    [InlineData(ReplayOption, Fault.HostCrash)]
    [InlineData(ReplayOption, Fault.ProcessCrash)]
    public async Task A_statement_that_may_have_crashed_its_host_does_not_run_again(string entryOptions, Fault fault)
    {
        await using var world = Start(entryOptions);
        var client = world.Login();

        SendWithFault(world, client, ReadSql, fault);
        AssertDisconnected(client, "08006", "server conn crashed?");
        client = world.Login();
        client.Execute("begin");
        SendWithFault(world, client, ReadSql, fault);
        AssertDisconnected(client, "08006", "(rolled back)");

        Assert.Equal(2, world.Database.GetExecuted(ReadSql).Count());
        world.AssertClean();
    }

    [Theory]
    [InlineData("", false)]
    [InlineData(ReplayOption, false)]
    [InlineData(ReplayOption, true)]
    public async Task A_session_terminated_by_an_administrator_is_not_recovered(
        string entryOptions,
        bool isIdleInTransaction
    )
    {
        await using var world = Start(entryOptions);
        var client = world.Login();
        world.Database.HangOnText = ReadSql;
        client.SendQuery(isIdleInTransaction ? "begin" : ReadSql);
        world.Run();

        world.Database.Backends[0].Kill(s_shutdownError);
        world.AdvanceSeconds(5);

        Assert.Equal(
            ("57P01", s_shutdownError.Message, isIdleInTransaction ? "The transaction was rolled back." : null),
            (client.FatalError?.SqlState, client.FatalError?.Message, client.FatalError?.Detail)
        );
        Assert.True(client.IsClosed);
        Assert.Single(world.Database.GetExecuted(isIdleInTransaction ? "begin" : ReadSql));
        world.AssertClean();
    }

    [Fact]
    public async Task A_slow_host_is_not_mistaken_for_one_that_shuts_down()
    {
        await using var world = Start();
        var client = world.Login();
        (world.Database.HangOnText, world.Database.LoginDelay) = (ReadSql, TimeSpan.FromSeconds(3));
        client.SendQuery(ReadSql);
        world.Run();

        world.Database.Backends[0].Kill(s_shutdownError);
        world.AdvanceSeconds(10);

        Assert.Equal("57P01", client.FatalError?.SqlState);
        world.AssertClean();
    }

    [Theory]
    [InlineData("", WriteSql)]
    [InlineData(ReplayOption, WriteSql)]
    [InlineData("", "commit")]
    [InlineData(ReplayOption, "commit")]
    [InlineData(ReplayOption, "prepare transaction 'x'")]
    [InlineData(ReplayOption, "with gone as (delete from t returning 1) select 1")]
    public async Task A_request_that_may_have_committed_is_reported_as_unknown(string entryOptions, string sql)
    {
        await using var world = Start(entryOptions);
        var client = world.Login();
        if (sql is "commit" or "prepare transaction 'x'")
            client.Execute("begin");

        SendWithFault(world, client, sql, Fault.FastShutdown);

        AssertDisconnected(client, "08007", "outcome unknown");
        Assert.Single(world.Database.GetExecuted(sql));
        world.AssertClean();
    }

    [Theory]
    [InlineData("", "echo first", true)]
    [InlineData("", "echo first", false)]
    [InlineData(ReplayOption, "rows 100 1000", true)]
    [InlineData(ReplayOption, "rows 100 1000", false)]
    [InlineData(ReplayOption, "SELECT pg_catalog.pg_advisory_xact_lock(1)", false)]
    public async Task A_lost_transaction_that_is_not_replayed_disconnects_its_client_at_once(
        string entryOptions,
        string firstSql,
        bool isRunning
    )
    {
        await using var world = Start(entryOptions);
        var client = world.Login();
        client.Execute("begin");
        Assert.Null(client.Execute(firstSql).Error);

        if (isRunning)
            SendWithFault(world, client, WriteSql, Fault.FastShutdown);
        else
            InjectFault(world, Fault.FastShutdown);

        AssertDisconnected(client, "08006", "(rolled back)");
        Assert.Empty(world.Database.Notifications);
        world.AssertClean();
    }

    [Fact]
    public async Task The_rollback_of_a_lost_transaction_does_not_wait_for_the_database()
    {
        await using var world = Start(ReplayOption);
        var client = world.Login();
        client.Execute("begin");
        world.Database.Stop(s_shutdownError);
        world.Run();

        var response = client.Execute("rollback");

        Assert.Equal(("ROLLBACK", TransactionStatus.Idle), (response.Tag, response.Status));
        world.AssertClean();
    }

    [Theory]
    [InlineData(Fault.FastShutdown, true)]
    [InlineData(Fault.ImmediateShutdown, true)]
    [InlineData(Fault.BrokenConnection, true)]
    [InlineData(Fault.FastShutdown, false)]
    [InlineData(Fault.HostCrash, false)]
    [InlineData(Fault.ProcessCrash, false)]
    public async Task A_transaction_is_replayed_with_its_settings_and_statements(Fault fault, bool isRunning)
    {
        await using var world = Start(ReplayOption);
        var client = world.Login();
        client.Execute("set app.tenant to 7");
        Prepare(client, "show app.tenant");
        client.Execute("begin");
        client.Execute("set app.step to 2");
        // On a new server, the second Bind waits for a description, behind the response to the first statement.
        client.Send(output =>
        {
            FrontendMessages.WriteParse(output, "write", WriteSql);
            FrontendMessages.WriteBind(output, "", "write", [], [], []);
            FrontendMessages.WriteExecute(output, ""u8);
        });
        Assert.Equal("7", ExecutePrepared(client).Row);
        if (!isRunning)
            InjectFault(world, fault);

        var response = isRunning ? ExecuteWithFault(world, client, ReadSql, fault) : client.Execute(ReadSql);

        Assert.Equal(("xxx", TransactionStatus.InTransaction), (response.Row, response.Status));
        Assert.Equal("COMMIT", client.Execute("commit").Tag);
        Assert.Equal("2", client.Execute("show app.step").Row);
        Assert.Single(world.Database.Notifications);
        Assert.Equal((1, 1), (GetCounters(world).TransactionRetries, GetCounters(world).TransactionsRecovered));
        world.AssertClean();
    }

    [Theory]
    [InlineData("tick", ReadSql, TransactionStatus.Failed)]
    [InlineData("tick", "commit", TransactionStatus.Idle)]
    public async Task A_transaction_that_cannot_be_replayed_fails_with_40001(
        string firstSql,
        string nextSql,
        TransactionStatus status
    )
    {
        await using var world = Start(ReplayOption);
        var client = world.Login();
        client.Execute("begin");
        client.Execute(WriteSql);
        client.Execute(firstSql);
        InjectFault(world, Fault.FastShutdown);

        AssertError(client.ExecuteExtended(nextSql), "40001", "rolled back", status);

        Assert.Empty(world.Database.GetExecuted(nextSql));
        Assert.Equal(TransactionStatus.Idle, client.Execute("rollback").Status);
        Assert.Empty(world.Database.Notifications);
        Assert.Equal(1, GetCounters(world).TransactionRetriesExhausted);
        world.AssertClean();
    }

    [Theory]
    [InlineData("commit", false)]
    [InlineData("end", false)]
    [InlineData("commit and chain", false)]
    [InlineData("rollback to savepoint a", true)]
    [InlineData("savepoint b", true)]
    [InlineData("release a", true)]
    [InlineData("begin", true)]
    [InlineData("echo one; commit", true)]
    [InlineData("prepare transaction 'x'", true)]
    public async Task After_a_failed_replay_only_a_rollback_succeeds(string sql, bool disconnects)
    {
        await using var world = Start(ReplayOption);
        var client = LoginAfterFailedReplay(world);
        Assert.Equal(SqlState.InFailedTransaction, client.ExecuteExtended(WriteSql).SqlState);

        client.SendQuery(sql);
        world.Run();

        if (disconnects)
            AssertDisconnected(client, "40001", "(rolled back)");
        else
            AssertError(client.ReadResponse(), "40001", "(rolled back)", TransactionStatus.Idle);
        Assert.Empty(world.Database.Notifications);
        world.AssertClean();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_named_rollback_ends_a_lost_transaction_only_if_it_is_executed(bool isExecuted)
    {
        await using var world = Start(ReplayOption);
        var client = LoginAfterFailedReplay(world);

        client.Send(output =>
        {
            FrontendMessages.WriteParse(output, "mine", "rollback");
            FrontendMessages.WriteBind(output, "", "mine", [], [], []);
            if (isExecuted)
                FrontendMessages.WriteExecute(output, ""u8);
            FrontendMessages.WriteSync(output);
        });
        world.Run();

        Assert.Equal(!isExecuted, client.IsClosed);
        if (isExecuted)
            Assert.Equal(("ROLLBACK", "fine"), (client.ReadResponse().Tag, client.Execute("echo fine").Row));
        world.AssertClean();
    }

    [Fact]
    public async Task A_replay_that_loses_its_server_too_begins_again()
    {
        await using var world = Start(ReplayOption);
        var client = world.Login();
        client.Execute("begin");
        client.Execute(WriteSql);
        InjectFault(world, Fault.FastShutdown);
        world.Database.HangOnText = WriteSql;
        client.SendQuery("commit");
        world.AdvanceSeconds(2);

        InjectFault(world, Fault.FastShutdown, clearsHang: true);

        Assert.Equal("COMMIT", client.ReadResponse().Tag);
        Assert.Equal(3, world.Database.GetExecuted(WriteSql).Count());
        Assert.Single(world.Database.Notifications);
        world.AssertClean();
    }

    [Fact]
    public async Task A_cancel_request_ends_the_wait_for_the_database()
    {
        await using var world = Start(ReplayOption);
        var client = world.Login();
        client.Execute("begin");
        world.Database.Stop(s_shutdownError);
        world.Run();
        client.SendQuery(WriteSql);
        world.AdvanceSeconds(1);

        world.Cancel(client);
        world.Run();

        AssertError(client.ReadResponse(), SqlState.QueryCanceled, "user request", TransactionStatus.Failed);
        world.Database.Start();
        world.AssertClean();
    }

    [Theory]
    [InlineData("pool_mode=session", "echo one")]
    [InlineData("", "create temp table t")]
    public async Task A_client_that_depends_on_its_server_is_disconnected(string entryOptions, string firstSql)
    {
        await using var world = Start($"{ReplayOption} {entryOptions}");
        var client = world.Login();
        client.Execute(firstSql);
        client.Execute("begin");

        InjectFault(world, Fault.HostCrash);

        Assert.Equal(
            ("08006", "server conn crashed? (rolled back)"),
            (client.FatalError?.SqlState, client.FatalError?.Message)
        );
        world.AssertClean();
    }

    /// <summary>On CockroachDB, the RELEASE of the retry savepoint commits, and a schema change may.</summary>
    [Theory]
    [InlineData("release savepoint cockroach_restart")]
    [InlineData("create index on t (a)")]
    public async Task A_block_that_CockroachDB_may_have_committed_is_not_replayed(string sql)
    {
        await using var world = Start(ReplayOption);
        world.Database.BecomeCockroach();
        var client = world.Login();
        client.Execute("begin");
        world.Database.HangOnText = sql;
        client.SendQuery(sql);
        world.Run();

        InjectFault(world, Fault.FastShutdown, clearsHang: true);

        Assert.Single(world.Database.GetExecuted(sql));
        Assert.Contains("unknown", $"{client.FatalError?.Message} {client.FatalError?.Detail}");
        world.AssertClean();
    }

    [Theory]
    [InlineData("savepoint cockroach_restart")]
    [InlineData("set local statement_timeout = 5")]
    [InlineData("set transaction priority high")]
    [InlineData("show timezone")]
    public async Task Other_statements_do_not_commit_a_block_on_CockroachDB(string sql)
    {
        await using var world = Start();
        world.Database.BecomeCockroach();
        var client = world.Login();
        client.Execute("begin");

        SendWithFault(world, client, sql, Fault.HostCrash);

        AssertDisconnected(client, "08006", "(rolled back)");
        world.AssertClean();
    }

    private static SimClient LoginAfterFailedReplay(World world)
    {
        var client = world.Login();
        client.Execute("begin");
        client.Execute(WriteSql);
        client.Execute("tick");
        InjectFault(world, Fault.FastShutdown);
        AssertError(client.Execute("deallocate ignored"), "40001", "rolled back", TransactionStatus.Failed);
        return client;
    }

    internal static World Start(string entryOptions = "") =>
        World.Start(new WorldOptions { Databases = $"app = host=10.0.0.1 pool_size=1 {entryOptions}" });

    private static SimResponse ExecuteWithFault(
        World world,
        SimClient client,
        string sql,
        Fault fault,
        bool isExtended = false
    )
    {
        SendWithFault(world, client, sql, fault, isExtended);
        return client.ReadResponse();
    }

    /// <summary>Lets the fault happen while the statement runs.</summary>
    private static void SendWithFault(
        World world,
        SimClient client,
        string sql,
        Fault fault,
        bool isExtended = false,
        bool clearsHang = true
    )
    {
        // Unlike PostgreSQL, the scripted database would send ParseComplete and BindComplete before the result.
        world.Database.SetStalled(isExtended);
        world.Database.HangOnText = sql;
        if (isExtended)
            client.SendExtended(sql);
        else
            client.SendQuery(sql);
        world.Run();
        InjectFault(world, fault, clearsHang);
    }

    /// <summary>Causes the fault, and lets the database come back.</summary>
    internal static void InjectFault(World world, Fault fault, bool clearsHang = false)
    {
        var database = world.Database;
        if (fault != Fault.BrokenConnection)
            database.StopListening();
        foreach (var backend in database.Backends.ToArray())
        {
            if (fault is Fault.ImmediateShutdown or Fault.ProcessCrash)
                backend.SendUnsolicited(output =>
                {
                    BackendMessages.WriteNoticeResponse(output, CreateQuitWarning(fault));
                    output.Close();
                });
            else
                backend.Kill(fault == Fault.FastShutdown ? s_shutdownError : null);
            backend.Wake();
        }

        database.HangOnText = clearsHang ? null : database.HangOnText;
        world.Run();
        database.SetStalled(false);
        world.AdvanceSeconds(1);
        if (!database.IsListening)
            database.Start();
        world.AdvanceSeconds(6);
    }

    private static ErrorFields CreateQuitWarning(Fault fault) =>
        new([
            .. ErrorFields.Create("WARNING", fault == Fault.ProcessCrash ? "57P02" : "57P01", "terminating").Fields,
            new(ErrorFieldCode.Routine, "quickdie"),
        ]);

    private static void Prepare(SimClient client, string sql)
    {
        client.Send(output =>
        {
            FrontendMessages.WriteParse(output, "mine", sql);
            FrontendMessages.WriteDescribe(output, ObjectKind.Statement, "mine"u8);
            FrontendMessages.WriteSync(output);
        });
        client.RunWorld();
        Assert.Null(client.ReadResponse().Error);
    }

    private static SimResponse ExecutePrepared(SimClient client)
    {
        client.Send(output =>
        {
            FrontendMessages.WriteBind(output, "", "mine", [], [], []);
            FrontendMessages.WriteExecute(output, ""u8);
            FrontendMessages.WriteSync(output);
        });
        client.RunWorld();
        return client.ReadResponse();
    }

    private static void AssertError(
        SimResponse response,
        string sqlState,
        string expectedText,
        TransactionStatus status
    )
    {
        Assert.Equal(("ERROR", sqlState, status), (response.Error?.Severity, response.SqlState, response.Status));
        Assert.Contains(expectedText, response.Error!.Message);
    }

    internal static void AssertDisconnected(SimClient client, string sqlState, string expectedText)
    {
        Assert.Equal((sqlState, true, 0), (client.FatalError?.SqlState, client.IsClosed, client.ResponseCount));
        Assert.Contains(expectedText, client.FatalError!.Message);
    }

    private static Counters GetCounters(World world) => Counters.Sum(world.Pools.All[0].CountersByReactor);
}
