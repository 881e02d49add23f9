using Dcp.Server.Pools;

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
}
