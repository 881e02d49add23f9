using System.Globalization;
using System.Net;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Differential;

/// <summary>
/// Crosses pipelined reads with the session states of the <see cref="Dimensions"/>. A neighbor leaves its state on the
/// pool's only server, and then three clients' reads wait for it. Each must get what its direct twin gets.
/// </summary>
public sealed class PipelinedReadTests(SequenceServers servers) : IClassFixture<SequenceServers>
{
    private const string Database = SequenceEnvironment.PooledDatabase;

    private static readonly string[] s_reads =
    [
        "select n from crossing.pair where n > 0 limit 1",
        "select current_user, current_schema, '2020-01-01 00:00Z'::timestamptz",
        "select 'ü', missing from crossing.pair",
        "select 1 from where",
        "select 1 from",
        "select 'open",
        "select 1 /* open",
        "select 1; -- comment",
        "select 1 / (n - 1) from crossing.pair",
        "select 1::timestamp(7)",
        $"select 1 as {new string('n', 70)}",
        "select repeat('x', 900) from generate_series(1, 60)",
        "select current_setting('transaction' || '_read_only')",
        "select n from crossing.pair where n = 1 for update",
        "select crossing.work(1)",
        "select now() <= statement_timestamp(), now() > '2020-01-01'",
    ];

    [Theory]
    [InlineData(null)]
    [InlineData(18)]
    public async Task A_read_that_follows_another_gets_what_it_gets_alone(int? version)
    {
        var server = await servers.GetAsync(version);
        using var admin = Connect(server.Port, Users.Admin);
        admin.Execute(CrossingSchema.Sql.Replace("{0}", Database, StringComparison.Ordinal));
        admin.Execute(CrossingSchema.ReplaceWork(""));
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(
                server,
                ("default_pool_size", 1),
                ("reactors", 1),
                ("ignore_startup_parameters", ""),
                ("track_sequences", "always")
            )
        );
        using var console = new BlockingClient(new(IPAddress.Loopback, pooler.Port), "pgbouncer", Users.Admin);
        Random random = new(version ?? 0);
        for (var round = 0; round < Effort.Scale(100); round++)
            await RunRoundAsync(pooler.Port, server.Port, console, random);

        Assert.InRange(ReadPool(console, "followers_served"), Effort.Scale(100) / 10, long.MaxValue);
    }

    [Theory]
    [InlineData(
        $"revoke execute on function txid_current_if_assigned from public; grant execute on function txid_current_if_assigned to {Users.Trust}",
        "grant execute on function txid_current_if_assigned to public"
    )]
    [InlineData("revoke execute on function int84div from public", "grant execute on function int84div to public")]
    [InlineData(
        "create foreign data wrapper w; create server s foreign data wrapper w; create foreign table f() server s",
        "drop foreign data wrapper w cascade"
    )]
    public async Task A_database_in_which_the_guard_could_miss_a_write_has_no_followers(string sql, string undoSql)
    {
        var server = await servers.GetAsync(14);
        using var admin = Connect(server.Port, Users.Admin);
        admin.Execute(sql);
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(server, ("default_pool_size", 1), ("reactors", 1))
        );
        using var console = new BlockingClient(new(IPAddress.Loopback, pooler.Port), "pgbouncer", Users.Admin);
        BlockingClient[] clients = [Connect(pooler.Port), Connect(pooler.Port), Connect(pooler.Port)];
        Array.ForEach(clients, client => client.Execute("select 1"));

        await LineUpAsync(pooler.Port, console, [.. clients.Select(client => (client, Pipeline.Query("select 1")))]);

        Assert.All(clients, client => Assert.Contains("D |1|", client.Receive(1)));
        Assert.Equal(0, ReadPool(console, "followers_served") + ReadPool(console, "followers_wasted"));
        admin.Execute(undoSql);
        Array.ForEach(clients, client => client.Dispose());
    }

    /// <summary>At this level, the database sends a notice before each reply to a Parse or Bind.</summary>
    [Fact]
    public async Task A_client_that_gets_debug_messages_gets_none_of_the_guard()
    {
        var server = await servers.GetAsync(version: null);
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(server, ("default_pool_size", 1), ("reactors", 1))
        );
        using var console = new BlockingClient(new(IPAddress.Loopback, pooler.Port), "pgbouncer", Users.Admin);
        BlockingClient[] clients = [Connect(pooler.Port), Connect(pooler.Port), Connect(pooler.Port)];
        Array.ForEach(clients, client => client.Execute("set client_min_messages = debug2"));

        Pipeline read = new(new Message.Run("", "select 1"));
        await LineUpAsync(pooler.Port, console, [.. clients.Select(client => (client, read))]);

        foreach (var response in clients.Select(client => client.Receive(1)))
        {
            Assert.Contains("D |1|", response);
            Assert.DoesNotContain(response, line => line.Contains("guard", StringComparison.Ordinal));
        }

        Assert.Equal(2, ReadPool(console, "followers_wasted"));
        Array.ForEach(clients, client => client.Dispose());
    }

    /// <summary>The function would hide any refusal of its write.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Reads_of_a_table_that_has_just_become_a_writing_view_write_once_each(bool meetsLock)
    {
        var server = await servers.GetAsync(version: null);
        using var admin = Connect(server.Port, Users.Admin);
        admin.Execute(
            $"""
            create table visits_{meetsLock}(n int);
            create function visit_{meetsLock}() returns int language plpgsql as
                'begin insert into public.visits_{meetsLock} values (1); return 1; exception when others then return 0; end';
            create table page_{meetsLock}(n int);
            grant all on visits_{meetsLock}, page_{meetsLock} to public
            """
        );
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(server, ("default_pool_size", 1), ("reactors", 1))
        );
        using var console = new BlockingClient(new(IPAddress.Loopback, pooler.Port), "pgbouncer", Users.Admin);
        var (page, sql) = ($"page_{meetsLock}", $"select * from page_{meetsLock}");
        BlockingClient[] clients = [Connect(pooler.Port), Connect(pooler.Port), Connect(pooler.Port)];
        Array.ForEach(clients, client => client.Execute(sql));
        admin.Execute(
            $"begin; drop table {page}; create view {page} as select visit_{meetsLock}() n; grant all on {page} to public"
        );

        Pipeline[] reads = [Pipeline.Query(sql), Pipeline.Query(sql), new(new Message.Run("", sql))];
        await LineUpAsync(
            pooler.Port,
            console,
            [.. clients.Zip(reads)],
            meetsLock ? null : () => admin.Execute("commit")
        );
        await Eventually.TrueAsync(() => ReadPool(console, "followers_wasted") == 2, () => "the followers run again");
        if (meetsLock)
            admin.Execute("commit");

        Assert.All(clients, client => Assert.Contains("D |1|", client.Receive(1)));
        Assert.Equal("3", admin.ReadRows($"select count(*) from visits_{meetsLock}")[0][0]);
        Array.ForEach(clients, client => client.Dispose());
    }

    private static async Task RunRoundAsync(int poolerPort, int directPort, BlockingClient console, Random random)
    {
        var states = random.GetItems(Dimensions.ClientStates, 2);
        List<(BlockingClient Pooled, Pipeline Request)> requests = [];
        List<(string Label, List<string> Response)> expected = [];
        for (var i = 0; i < 3; i++)
        {
            // Most clients have their leader's state, because only they can follow it.
            var (name, state) = states[random.Next(4) == 0 ? 1 : 0];
            var (sql, wire) = (s_reads[random.Next(random.Next(2) == 0 ? 3 : s_reads.Length)], random.Next(3));
            using var twin = Prepare(directPort, state, wire == 2 ? sql : null, out _);
            var pooled = Prepare(poolerPort, state, wire == 2 ? sql : null, out var isPrepared);
            Pipeline request = new(
                isPrepared ? new Message.Execute("s", sql)
                : wire == 1 ? new Message.Run("", sql)
                : new Message.Query(sql)
            );
            twin.Send(request.ToBytes());
            expected.Add(($"client {i} with {name}, wire {wire}: {sql}", twin.Receive(1)));
            requests.Add((pooled, request));
        }

        using (Prepare(poolerPort, random.GetItems(Dimensions.NeighborStates, 1)[0].Item2, sql: null, out _))
            await LineUpAsync(poolerPort, console, requests);

        foreach (var ((label, response), (client, _)) in expected.Zip(requests))
        {
            Assert.Equal([label, .. response], [label, .. client.Receive(1)]);
            client.Dispose();
        }
    }

    private static BlockingClient Prepare(int port, ClientState state, string? sql, out bool isPrepared)
    {
        var client = Connect(port, Users.Trust, state.Startup);
        foreach (var statement in state.Statements.Append("select 1"))
            client.Execute(statement);

        isPrepared = sql is not null;
        if (sql is not null)
        {
            client.Send(new Pipeline(new Message.Parse("s", sql), new Message.Sync()).ToBytes());
            isPrepared = !client.Receive(1).Exists(line => line[0] == 'E');
        }

        return client;
    }

    /// <summary>Queues the requests in their order behind a transaction, and then ends that.</summary>
    private static async Task LineUpAsync(
        int port,
        BlockingClient console,
        List<(BlockingClient Client, Pipeline Request)> requests,
        Action? beforeEnd = null
    )
    {
        using var holder = Connect(port);
        holder.Execute("begin");
        foreach (var (index, (client, request)) in requests.Index())
        {
            client.Send(request.ToBytes());
            await Eventually.TrueAsync(() => ReadPool(console, "cl_waiting") > index, () => "the read waits");
        }

        beforeEnd?.Invoke();
        holder.Execute("commit");
    }

    private static long ReadPool(BlockingClient console, string column)
    {
        var index = column switch
        {
            "cl_waiting" => new Index(3),
            "followers_served" => ^2,
            _ => ^1,
        };
        return long.Parse(
            console.ReadRows("SHOW POOLS").Single(row => row[0] == Database)[index],
            CultureInfo.InvariantCulture
        );
    }

    private static BlockingClient Connect(
        int port,
        string user = Users.Trust,
        params KeyValuePair<string, string>[] startup
    ) => new(new IPEndPoint(IPAddress.Loopback, port), Database, user, startup);
}
