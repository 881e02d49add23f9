using Dcp.Server.Pools;
using Dcp.Tests.Simulation;

namespace Dcp.Tests.Pools;

public sealed class StallFloorsTests
{
    private readonly StallFloors _floors = new();

    [Theory]
    [InlineData(1.9, true)]
    [InlineData(2.0, false)]
    public async Task Extending_a_floor_does_not_change_its_turn(double seconds, bool isStillOld)
    {
        await using var world = World.Start();
        var (pool, now) = (GetPool(world), TimeSpan.FromSeconds(seconds));
        _floors.Raise(pool, isOld: true, heldCount: 4, waitingCount: 8, TimeSpan.Zero);
        _floors.Extend(pool, now);

        _floors.Raise(pool, isOld: false, heldCount: 4, waitingCount: 8, now);

        Assert.Equal(isStillOld, _floors.Find(pool, now)?.IsOld);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_the_floor_of_an_old_process_can_be_extended(bool isOld)
    {
        await using var world = World.Start();
        var pool = GetPool(world);
        _floors.Raise(pool, isOld, heldCount: 4, waitingCount: 8, TimeSpan.Zero);

        _floors.Extend(pool, TimeSpan.FromSeconds(50));

        Assert.Equal(isOld, _floors.Find(pool, TimeSpan.FromSeconds(70)) is not null);
    }

    [Theory]
    [InlineData(false, 8, 1)]
    [InlineData(true, 4, 1)]
    [InlineData(true, 0, 3)]
    public async Task A_floor_stays_for_its_turn_and_while_a_process_has_no_server(bool isOld, int held, int seconds)
    {
        await using var world = World.Start();
        var (pool, now) = (GetPool(world), TimeSpan.FromSeconds(seconds));
        _floors.Raise(pool, isOld: true, heldCount: 4, waitingCount: 8, TimeSpan.Zero);
        var floor = _floors.Find(pool, now);

        _floors.Raise(pool, isOld, held, waitingCount: 8, now);

        Assert.Equal(floor, _floors.Find(pool, now));
    }

    private static Pool GetPool(World world)
    {
        world.Login();
        return world.Pools.All.Single();
    }
}
