using Dcp.Server.Config;
using Dcp.Server.Sql;
using Dcp.Tests.Simulation.Scripted;

namespace Dcp.Tests.Simulation;

/// <summary>
/// A pooler knows which functions, views and tables of a database may change a session, and cleans up after those who
/// use them.
/// </summary>
public sealed class KnownEffectsTests
{
    [Fact]
    public async Task Only_a_statement_that_names_one_has_its_server_cleaned()
    {
        await using var world = World.Start("default_pool_size = 1");
        world.Database.Schema.Functions = [new("tenant_of", IsOfRow: true)];
        var client = world.Login();
        client.Ask("echo other");
        Assert.Equal(0, Cleanings(world));

        client.Ask("echo tenant_of");
        Assert.Equal(1, Cleanings(world));
        Assert.Equal(1, world.Database.LoginCount);
        world.AssertClean();
    }

    [Fact]
    public async Task A_server_whose_session_may_hold_more_than_cleaning_takes_away_is_closed()
    {
        await using var world = World.Start("default_pool_size = 1");
        world.Database.Schema.Functions =
        [
            new("dblink_connect", Extension: "dblink", IsOfRow: true),
            new("other", IsOfRow: true),
        ];
        var client = world.Login();
        client.Ask("echo other");
        client.Ask("echo other");
        Assert.Equal(1, world.Database.LoginCount);

        client.Ask("echo dblink_connect");
        Assert.Empty(world.Database.Backends);
        Assert.Equal("other", client.Ask("echo other").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_whose_session_has_changed_for_good_keeps_its_server_until_it_leaves()
    {
        await using var world = World.Start("default_pool_size = 2");
        world.Database.Schema.Functions = [new("isn_weak")];
        var (one, two) = (world.Login(), world.Login());
        one.Ask("echo isn_weak(true)");
        two.Ask("echo other");
        Assert.Equal(2, world.Database.Backends.Count);
        Assert.Equal(0, Cleanings(world));

        one.Leave();
        world.Run();
        Assert.Single(world.Database.Backends);
        world.AssertClean();
    }

    [Fact]
    public async Task A_large_catalogue_is_read_after_the_first_client_has_its_server()
    {
        await using var world = World.Start("default_pool_size = 2");
        world.Database.Schema.Functions = [.. Enumerable.Range(0, 3001).Select(i => new ScriptedFunction($"f{i}"))];
        world.Database.Unanswered = "provolatile";
        var client = world.Login();

        // Until then, every statement is in doubt.
        Assert.Equal("x", client.Ask("echo x").Row);
        Assert.Equal(1, Cleanings(world));
        world.Database.Backends[0].Kill(null);
        world.Database.Schema.Functions = [];
        world.Database.Unanswered = null;
        world.AssertClean();
    }

    [Fact]
    public async Task A_function_that_a_client_creates_is_known_before_its_first_use()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, two) = (world.Login(), world.Login());
        two.Ask("echo tenant_of");
        Assert.Equal(0, Cleanings(world));

        world.Database.Schema.Functions = [new("tenant_of", IsOfRow: true)];
        one.Ask("create function tenant_of");
        var before = Cleanings(world);
        two.Ask("echo other");
        Assert.Equal(before, Cleanings(world));
        two.Ask("echo tenant_of");
        Assert.Equal(before + 1, Cleanings(world));
        world.AssertClean();
    }

    [Theory]
    [InlineData("create function f() language sql as 'set app.tenant = 1'", "echo f(1)", 1)]
    [InlineData("create function f() language sql as 'set app.tenant = 1'", "echo other", 0)]
    [InlineData("create function f() language sql as 'select 1'", "echo f(1)", 0)]
    [InlineData("create table t()", "echo t", 0)]
    public async Task Until_the_next_reading_a_change_puts_in_doubt_only_what_it_touches(
        string change,
        string sql,
        int questions
    )
    {
        await using var world = World.Start("default_pool_size = 1");

        // The next reading follows after a hundred times this.
        world.Database.Schema.ReadingTime = TimeSpan.FromMilliseconds(10);
        var client = world.Join();
        world.AdvanceSeconds(0.5);
        client.Ask(change);
        var before = Questions().Length;
        client.Ask(sql);

        Assert.Equal(questions, Questions().Length - before);
        Assert.All(Questions()[before..], question =>
            Assert.Contains("'app.tenant'", question, StringComparison.Ordinal)
        );
        world.Database.Schema.Functions = [new("f", "begin null; end")];
        world.AdvanceSeconds(3);
        client.Ask(sql);
        world.AdvanceSeconds(0.5);
        before = Questions().Length;
        client.Ask(sql);
        Assert.Equal(before, Questions().Length);
        world.AssertClean();

        string[] Questions() => [.. world.Database.ExecutedOf("SELECT 's'")];
    }

    [Fact]
    public async Task An_unknown_function_is_in_doubt_until_the_catalogue_shows_that_there_is_none()
    {
        await using var world = World.Start("default_pool_size = 1");
        var client = world.Login();
        client.Ask("echo alias(a, b)");
        Assert.Equal(1, Cleanings(world));

        client.Ask("echo alias(a, b)");
        Assert.Equal(1, Cleanings(world));
        world.AssertClean();
    }

    [Fact]
    public async Task A_function_that_sets_a_named_setting_costs_a_question_for_it_and_no_cleaning()
    {
        await using var world = World.Start("default_pool_size = 1");
        world.Database.Schema.Functions = [new("enter", "begin perform set_config('app.tenant', 'a', false); end")];
        world.Login().Ask("echo enter(1)");

        Assert.Equal([StateQuestion.OfOne("app.tenant", Dialect.PostgreSql)], world.Database.ExecutedOf("SELECT 's'"));
        Assert.Equal(0, Cleanings(world));
        world.AssertClean();
    }

    [Fact]
    public async Task A_function_created_outside_of_the_pooler_is_known_after_ten_seconds_of_use()
    {
        await using var world = World.Start("default_pool_size = 1");
        var client = world.Login();
        client.Ask("echo tenant_of");
        world.Database.Schema.Functions = [new("tenant_of", IsOfRow: true)];
        world.AdvanceSeconds(10);
        client.Ask("echo other");
        Assert.Equal(0, Cleanings(world));

        client.Ask("echo tenant_of");
        Assert.Equal(1, Cleanings(world));
        world.AssertClean();
    }

    [Fact]
    public async Task The_list_is_read_again_only_when_something_has_changed()
    {
        await using var world = World.Start("default_pool_size = 1");
        world.Database.Schema.Functions = [new("other")];
        var client = world.Login();
        for (var i = 0; i < 5; i++)
        {
            client.Ask("echo x");
            world.AdvanceSeconds(10);
        }

        Assert.Equal(1, Lists(world));
        world.Database.Schema.Functions = [new("tenant_of", IsOfRow: true)];
        client.Ask("echo x");
        Assert.Equal(2, Lists(world));
        world.AssertClean();
    }

    [Fact]
    public async Task The_list_stays_in_use_if_the_server_is_lost_before_it_answers()
    {
        await using var world = World.Start("default_pool_size = 1");
        var client = world.Login();
        client.Ask("echo other");
        world.AdvanceSeconds(10);
        world.Database.Unanswered = "txid_current_snapshot";
        client.Ask("echo other");
        world.Database.Backends[0].Kill(null);
        world.Database.Unanswered = null;
        world.Run();

        Assert.Equal("other", client.Ask("echo other").Row);
        Assert.Equal(0, world.Log.Count("could not read the system catalogs"));
        Assert.Equal((0, 2), (Cleanings(world), world.Database.LoginCount));
        world.AssertClean();
    }

    [Fact]
    public async Task A_reading_that_fails_repeatedly_is_logged_once_and_tried_less_often()
    {
        await using var world = World.Start("default_pool_size = 1");
        var client = world.Login();
        client.Ask("echo other");
        world.Database.Unanswered = "txid_current_snapshot";
        var failures = 0;
        for (var seconds = 0; seconds < 300; seconds += 5)
        {
            world.AdvanceSeconds(5);
            Assert.Equal("other", client.Ask("echo other").Row);
            if (!world.Database.Queries[^1].Contains("txid_current_snapshot", StringComparison.Ordinal))
                continue;
            failures++;
            world.Database.Backends[0].Kill(null);
        }

        // Without the backoff, there would be one in ten seconds.
        Assert.InRange(failures, 8, 11);
        Assert.Equal(1, world.Log.Count("could not read the system catalogs"));
        world.Database.Unanswered = null;
        world.AdvanceSeconds(64);
        client.Ask("echo other");
        var before = Cleanings(world);
        client.Ask("echo other");
        Assert.True(before > 0);
        Assert.Equal(before, Cleanings(world));
        world.AssertClean();
    }

    private static long Cleanings(World world) =>
        world.Pools.All.Sum(pool => pool.CountersByReactor.Sum(counters => counters.Cleanings));

    private static int Lists(World world) => world.Database.Schema.Readings;
}
