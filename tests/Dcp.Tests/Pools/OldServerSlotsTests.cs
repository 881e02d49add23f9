using Dcp.Server.Pools;
using Dcp.Tests.Simulation;
using Dcp.Wire;

namespace Dcp.Tests.Pools;

public sealed class OldServerSlotsTests
{
    [Theory]
    [InlineData(5, 1, 0, 0, 1)]
    [InlineData(5, 1, 1, 0, 2)]
    [InlineData(5, 5, 0, 0, 4)]
    [InlineData(5, 5, 1, 0, 4)]
    [InlineData(5, 4, 0, 1, 3)]
    [InlineData(5, 4, 0, 3, 3)]
    [InlineData(5, 9, 0, 0, 4)]
    [InlineData(2, 1, 1, 0, 2)]
    [InlineData(1, 1, 0, 0, 0)]
    public void Old_processes_get_what_they_use_except_for_one_server(
        int limit,
        int open,
        int wanted,
        int lastingCount,
        int expected
    ) => Assert.Equal(expected, OldServerSlots.GetAllowance(limit, open, wanted, lastingCount));

    [Theory]
    [InlineData(SqlState.TooManyConnections, true)]
    [InlineData(SqlState.InvalidPassword, false)]
    public async Task A_login_refused_for_lack_of_connections_is_retried_when_an_old_server_closes(
        string sqlState,
        bool isRetried
    )
    {
        await using var world = World.Start("server_fast_login = 0");
        world.Database.LoginError = ErrorFields.Fatal(sqlState, "refused");
        world.BeginLogin();
        world.Database.LoginError = null;
        var pool = world.Pools.All.Single();
        OldServerSlots slots = new(world.Network.TestReactor.Clock);
        slots.EndCount([pool], new Dictionary<Pool, OldServers> { [pool] = new(Open: 1, Pooled: 1, Wanted: 0) });
        Assert.NotNull(pool.LoginFailure);

        // A server counts once more after it has closed.
        slots.EndCount([pool], new Dictionary<Pool, OldServers>());
        slots.EndCount([pool], new Dictionary<Pool, OldServers>());

        Assert.Equal(isRetried, pool.LoginFailure is null);
    }
}
