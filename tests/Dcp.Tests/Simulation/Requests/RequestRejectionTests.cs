using System.Buffers;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>dcp fails a request only where PostgreSQL could. Otherwise it disconnects the client.</summary>
public sealed class RequestRejectionTests
{
    private static readonly Dictionary<string, Action<IBufferWriter<byte>>> s_loneBegins = new()
    {
        ["BEGIN"] = output => FrontendMessages.WriteQuery(output, "begin"),
        ["START TRANSACTION"] = output => FrontendMessages.WriteQuery(output, "/* job */ START TRANSACTION"),
        ["BEGIN with modes"] = output =>
            FrontendMessages.WriteQuery(output, "BEGIN ISOLATION LEVEL SERIALIZABLE READ ONLY;"),
        ["an unnamed BEGIN"] = output => WriteBatch(output, "", "begin"),
    };

    private static readonly Dictionary<string, Action<IBufferWriter<byte>>> s_singleRequests = new()
    {
        ["BEGIN within a query"] = output => FrontendMessages.WriteQuery(output, "echo never; begin"),
        ["a query that starts with BEGIN"] = output => FrontendMessages.WriteQuery(output, "begin; echo never"),
        ["a named BEGIN"] = output => WriteBatch(output, "first", "begin", "echo never"),
        ["BEGIN within a batch"] = output => WriteBatch(output, "", "echo never", "begin"),
        ["a prepared BEGIN"] = output =>
        {
            FrontendMessages.WriteClose(output, ObjectKind.Statement, "other"u8);
            FrontendMessages.WriteBind(output, "", "mine", [], [], []);
            FrontendMessages.WriteExecute(output, ""u8);
            FrontendMessages.WriteSync(output);
        },
    };

    public static TheoryData<string, bool> Cases =>
        new MatrixTheoryData<string, bool>(s_singleRequests.Keys, [true, false]);

    public static TheoryData<string, bool> LoneBeginCases =>
        new MatrixTheoryData<string, bool>(s_loneBegins.Keys, [true, false]);

    [Theory]
    [MemberData(nameof(LoneBeginCases))]
    public async Task A_queued_BEGIN_ignores_a_cancel_request_and_is_disconnected_by_queue_timeout(
        string request,
        bool isCanceled
    )
    {
        await using var world = World.Start("default_pool_size = 1\nqueue_timeout = 1");
        var (client, holder) = (world.Login(), world.Login());
        holder.Execute("begin");
        client.Send(s_loneBegins[request]);
        world.Run();

        if (!isCanceled)
        {
            world.AdvanceSeconds(2);
            AssertDisconnected(world, client, SqlState.QueryCanceled);
            return;
        }

        world.Cancel(client);
        world.AdvanceSeconds(0.1);
        holder.Execute("commit");
        Assert.Equal((null, false), (client.ReadResponse().Error, client.IsClosed));
        Assert.Null(client.Execute("echo next").Error);
        client.Execute("commit");
        world.AssertClean();
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task A_queued_request_that_begins_a_transaction_fails_only_with_its_connection(
        string request,
        bool isCanceled
    )
    {
        await using var world = World.Start("default_pool_size = 1\nqueue_timeout = 1");
        var client = LoginToFullPool(world);
        client.Send(s_singleRequests[request]);
        world.Run();

        if (isCanceled)
            world.Cancel(client);
        world.AdvanceSeconds(isCanceled ? 0.1 : 2);

        AssertDisconnected(world, client, SqlState.QueryCanceled);
    }

    [Theory]
    [InlineData("begin", 0)]
    [InlineData("set app.tenant to 7", 0)]
    [InlineData("begin; echo ", 100_000)]
    public async Task A_canceled_request_does_not_leave_the_requests_behind_it_to_run_alone(
        string firstSql,
        int padding
    )
    {
        await using var world = World.Start("default_pool_size = 1");
        var client = LoginToFullPool(world);
        client.SendQuery(firstSql + new string('x', padding));
        client.SendExtended("echo never");
        world.Run();

        world.Cancel(client);
        world.AdvanceSeconds(1);

        AssertDisconnected(world, client, SqlState.QueryCanceled);
    }

    [Fact]
    public async Task A_statement_after_an_unnamed_BEGIN_can_be_canceled()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (client, holder) = (world.Login(), world.Login());
        client.ExecuteExtended("begin");
        client.Execute("commit");
        holder.Execute("begin");
        client.SendExtended("echo never");
        world.Run();

        world.Cancel(client);
        world.Run();

        Assert.Equal((SqlState.QueryCanceled, false), (client.ReadResponse().SqlState, client.IsClosed));
        world.AssertClean();
    }

    [Theory]
    [InlineData("begin; set app.tenant to 7")]
    [InlineData("savepoint a; listen news")]
    [InlineData("commit; set app.tenant to 7")]
    public async Task A_refused_query_that_controls_a_transaction_disconnects(string sql)
    {
        await using var world = World.Start("transaction_state = refuse");
        var client = world.Login();
        client.SendQuery(sql);
        client.SendQuery("echo never");
        world.AdvanceSeconds(1);

        AssertDisconnected(world, client, SqlState.FeatureNotSupported);
    }

    /// <summary>The client has prepared BEGIN as "mine".</summary>
    private static SimClient LoginToFullPool(World world)
    {
        var (client, holder) = (world.Login(), world.Login());
        client.Send(output =>
        {
            FrontendMessages.WriteParse(output, "mine", "begin");
            FrontendMessages.WriteSync(output);
        });
        world.Run();
        Assert.Null(client.ReadResponse().Error);
        holder.Execute("begin");
        return client;
    }

    private static void WriteBatch(IBufferWriter<byte> output, string firstName, params string[] statements)
    {
        foreach (var (index, sql) in statements.Index())
        {
            var name = index == 0 ? firstName : "";
            FrontendMessages.WriteParse(output, name, sql);
            FrontendMessages.WriteBind(output, "", name, [], [], []);
            FrontendMessages.WriteExecute(output, ""u8);
        }

        FrontendMessages.WriteSync(output);
    }

    private static void AssertDisconnected(World world, SimClient client, string sqlState)
    {
        Assert.Equal((sqlState, true, 0), (client.FatalError?.SqlState, client.IsClosed, client.ResponseCount));
        world.AssertClean();
        Assert.Empty(world.Database.GetExecuted("echo never"));
    }
}
