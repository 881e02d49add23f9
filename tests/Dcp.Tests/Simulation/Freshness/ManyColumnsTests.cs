using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Tests.Simulation.Scripted;

namespace Dcp.Tests.Simulation.Freshness;

/// <summary>A client waits for a read of many columns only if its server may have compiled code for old ones.</summary>
public sealed class ManyColumnsTests
{
    [Theory]
    [InlineData("")]
    [InlineData("pool_mode = session")]
    public async Task A_server_without_compiled_code_causes_no_read(string mode)
    {
        await using var world = Start(mode);
        var backend = Visit(world);
        world.Database.Schema.Columns[1] = 20;

        for (var i = 0; i < 3; i++)
        {
            BeQuiet(world);
            Assert.Equal((backend, 0), (Visit(world), CountReads(world)));
        }

        world.AssertClean();
    }

    [Theory]
    [InlineData("")]
    [InlineData("pool_mode = session")]
    public async Task A_server_that_has_compiled_code_since_its_last_answer_is_replaced(string mode)
    {
        await using var world = Start(mode);
        var backend = Visit(world);
        BeQuiet(world);
        Visit(world);

        (world.Database.Schema.HasCompiledCode, world.Database.Schema.Columns[1]) = (true, 20);
        BeQuiet(world);

        Assert.NotEqual(backend, Visit(world));
        world.AssertClean();
    }

    [Theory]
    [InlineData("begin")]
    [InlineData("echo 1|begin")]
    public async Task One_server_s_answer_does_not_count_for_another(string requests)
    {
        await using var world = Start();
        var (first, second) = (world.Login(), world.Login());
        world.OccupyServers(3);
        var oldBackends = world.Database.Backends.Select(backend => $"{backend.ProcessId}").ToHashSet();
        world.Database.Schema.Columns[1] = 20;
        BeQuiet(world);
        world.Database.Schema.LoadDuration = TimeSpan.FromSeconds(0.1);

        // A release begins the read, which then is still running.
        foreach (var sql in requests.Split('|'))
        {
            first.SendQuery(sql);
            world.AdvanceSeconds(sql == "begin" && requests != sql ? 0 : 0.25);
        }

        world.Database.Schema.HasCompiledCode = true;
        second.SendQuery("pid");
        world.AdvanceSeconds(2);

        Assert.DoesNotContain(second.ReadResponse().Row, oldBackends);
    }

    [Fact]
    public async Task The_first_login_waits_for_no_copy_and_later_ones_for_no_read()
    {
        await using var world = Start();
        var holder = world.Login();
        holder.Execute("begin");
        Assert.Single(world.Database.Queries, sql => sql.Contains("hashname(attname)", StringComparison.Ordinal));
        BeQuiet(world);

        world.Login().Execute("begin");

        Assert.Equal((2, 0), (world.Database.LoginCount, CountReads(world)));
    }

    [Fact]
    public async Task A_new_column_replaces_no_server_once_a_release_has_made_the_copy()
    {
        await using var world = Start();
        world.Database.Schema.HasCompiledCode = true;
        var client = world.Login();
        var backend = client.Execute("pid").Row;
        world.AdvanceSeconds(9);
        client.Execute("pid");

        world.Database.Schema.Columns[2] = 25;
        BeQuiet(world);

        Assert.Equal((backend, 1), (client.Execute("pid").Row, CountReads(world)));
    }

    [Fact]
    public async Task A_busy_database_s_code_is_checked_each_second_next_to_a_slow_read()
    {
        await using var world = Start();
        world.Database.Schema.HasCompiledCode = true;
        var client = world.Login();
        world.OccupyServers(2);
        world.Database.GetFault = sql => IsRead(sql) ? new ScriptedFault.Hang(TimeSpan.FromSeconds(2.5)) : null;
        world.Database.Queries.Clear();

        for (var second = 0; second < 6; second++)
        {
            world.Database.Schema.WriteCount++;
            for (var i = 0; i < 1100; i++)
                client.Execute("echo 1");
            world.AdvanceSeconds(1.1);
            client.Execute("echo 1");
        }

        Assert.Equal((6, 1), (world.Database.Queries.Count(IsCodeCheck), CountReads(world)));

        static bool IsCodeCheck(string sql) =>
            sql.EndsWith(CatalogQueries.SelectChecksum, StringComparison.Ordinal)
            || sql.Contains("EXECUTE \"PGBOUNCER_catalog\"", StringComparison.Ordinal);
    }

    private static World Start(string settings = "")
    {
        var world = World.Start(settings);
        world.Database.Schema.Functions = [new("f", "begin return 1; end")];
        (world.Database.Schema.Columns[1], world.Database.Schema.ScannedColumnCount) = (23, ColumnTypes.ManyColumns);
        return world;
    }

    /// <summary>Lets all checks become overdue after a write.</summary>
    private static void BeQuiet(World world)
    {
        world.Database.Schema.WriteCount++;
        world.AdvanceSeconds(11);
        world.Database.Queries.Clear();
    }

    private static bool IsRead(string sql) => sql.EndsWith(ColumnTypes.ChecksumSql, StringComparison.Ordinal);

    private static int CountReads(World world) => world.Database.Queries.Count(IsRead);

    /// <summary>Returns the backend of a client that comes and goes.</summary>
    private static string Visit(World world)
    {
        var client = world.Login();
        var backend = client.Execute("pid").Row;
        client.Terminate();
        world.Run();
        return backend;
    }
}
