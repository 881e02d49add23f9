using Dcp.Net;

namespace Dcp.Tests.Net;

public sealed class RoundRobinIndexTests
{
    [Fact]
    public void Indexes_rotate_even_after_the_count_shrinks()
    {
        RoundRobinIndex index = new();

        Assert.Equal([0, 1, 2, 0, 1, 2], Enumerable.Range(0, 6).Select(_ => index.Next(3)));
        Assert.Equal([0, 1, 2, 0, 1, 0, 1], [index.Next(3), index.Next(3), index.Next(3), .. Next(4, 2)]);
        Assert.Equal([0, 0], Next(2, 1));

        int[] Next(int times, int count) => [.. Enumerable.Range(0, times).Select(_ => index.Next(count))];
    }
}
