using Dcp.Server.Web.Exporters;

namespace Dcp.Tests.Frontends;

/// <summary>HAProxy's columns where time matters, on a clock that stands still unless the test lets it pass.</summary>
public sealed class StatisticsTests
{
    [Fact]
    public async Task Times_are_averages_of_the_sessions_that_are_over()
    {
        await using var world = TcpProxyWorld.Start("server a = 10.0.1.1:6432 maxconn=1\n", "a");
        var first = world.Connect();
        first.Write("x");
        world.Network.Run();
        var second = world.Connect();
        second.Write("y");
        world.AdvanceSeconds(4);
        Assert.Equal(
            ("1", "0", "0"),
            (
                GetCell(world, "BACKEND", "qcur"),
                GetCell(world, "BACKEND", "ttime"),
                GetCell(world, "BACKEND", "ttime_max")
            )
        );
        first.Close();
        world.Network.Run();
        CloseServerSide(world);
        world.AdvanceSeconds(2);
        second.Close();
        world.Network.Run();
        CloseServerSide(world);

        foreach (var rowName in (string[])["a", "BACKEND"])
        {
            Assert.Equal(("2000", "4000"), (GetCell(world, rowName, "qtime"), GetCell(world, rowName, "qtime_max")));
            Assert.Equal(("0", "0"), (GetCell(world, rowName, "ctime"), GetCell(world, rowName, "ctime_max")));
            Assert.Equal(("5000", "6000"), (GetCell(world, rowName, "ttime"), GetCell(world, rowName, "ttime_max")));
        }

        world.AssertClean();
    }

    [Fact]
    public async Task Rates_are_of_the_last_second_and_the_last_session_is_remembered()
    {
        await using var world = TcpProxyWorld.Start("server a = 10.0.1.1:6432\nserver b = 10.0.1.2:6432 backup\n");
        for (var i = 0; i < 5; i++)
            world.RoundTrip();
        foreach (
            var (rowName, column) in (ReadOnlySpan<(string, string)>)
                [("FRONTEND", "rate"), ("FRONTEND", "conn_rate"), ("BACKEND", "rate"), ("a", "rate")]
        )
        {
            Assert.Equal(("5", "5"), (GetCell(world, rowName, column), GetCell(world, rowName, $"{column}_max")));
        }

        world.AdvanceSeconds(10);
        Assert.Equal(("0", "5"), (GetCell(world, "a", "rate"), GetCell(world, "a", "rate_max")));
        Assert.Equal(
            ("10", "10", "-1"),
            (GetCell(world, "a", "lastsess"), GetCell(world, "BACKEND", "lastsess"), GetCell(world, "b", "lastsess"))
        );
        world.AssertClean();
    }

    [Fact]
    public async Task Maintenance_is_downtime_and_draining_is_not()
    {
        await using var world = TcpProxyWorld.Start("server a = 10.0.1.1:6432 check\nserver b = 10.0.1.2:6432 check\n");
        TcpProxyConsole console = new(world);
        world.AdvanceSeconds(5);
        console.Query("SET TARGET in/a STATE maint");
        world.AdvanceSeconds(10);
        Assert.Equal(("MAINT", "10", "10", "1"), GetHealth(world, "a"));
        Assert.Equal(("UP", "0", "15", "0"), GetHealth(world, "BACKEND"));

        console.Query("SET TARGET in/b STATE drain");
        world.AdvanceSeconds(3);
        Assert.Equal(("DRAIN", "0", "3", "0"), GetHealth(world, "b"));
        Assert.Equal(("DOWN", "3", "3", "1"), GetHealth(world, "BACKEND"));
        Assert.Equal(("0", "0"), (GetCell(world, "BACKEND", "act"), GetCell(world, "BACKEND", "weight")));

        console.Query("SET TARGET in/a STATE ready");
        world.AdvanceSeconds(7);
        Assert.Equal(("UP", "13", "7", "1"), GetHealth(world, "a"));
        Assert.Equal(("UP", "3", "7", "1"), GetHealth(world, "BACKEND"));
    }

    private static (string Status, string Downtime, string LastChange, string DownCount) GetHealth(
        TcpProxyWorld world,
        string rowName
    ) =>
        (
            GetCell(world, rowName, "status"),
            GetCell(world, rowName, "downtime"),
            GetCell(world, rowName, "lastchg"),
            GetCell(world, rowName, "chkdown")
        );

    /// <summary>Closes the connections of server a.</summary>
    private static void CloseServerSide(TcpProxyWorld world)
    {
        foreach (var server in world.Servers["a"])
            server.Close();
        world.Network.Run();
    }

    private static string GetCell(TcpProxyWorld world, string rowName, string column)
    {
        var lines = HaproxyCsv.Write(world.Pooler, world.Network.Reactors[0].Clock).Split('\n');
        var cells = lines
            .Select(line => line.Split(','))
            .Single(cells => cells is ["in", _, ..] && cells[1] == rowName);
        return cells[Array.IndexOf([.. HaproxyCsv.Columns], column)];
    }
}
