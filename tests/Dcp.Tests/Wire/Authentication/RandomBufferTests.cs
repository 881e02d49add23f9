using Dcp.Wire.Authentication;

namespace Dcp.Tests.Wire.Authentication;

public sealed class RandomBufferTests
{
    [Fact]
    public async Task Nothing_is_given_twice_whatever_the_lengths_and_threads()
    {
        var taken = await Task.WhenAll(
            Enumerable.Range(0, 4).Select(_ => Task.Run(() => Enumerable.Range(0, 5000).Select(Piece).ToList()))
        );

        var pieces = taken.SelectMany(list => list).ToList();
        Assert.Equal(pieces.Count, pieces.Distinct().Count());

        static string Piece(int i) => Convert.ToHexString(RandomBuffer.GetBytes(12 + i % 31));
    }

    [Fact]
    public void At_most_one_whole_stock_can_be_requested()
    {
        Assert.NotEqual(new byte[1024], RandomBuffer.GetBytes(1024));
        Assert.Throws<ArgumentOutOfRangeException>(() => RandomBuffer.GetBytes(1025));
    }
}
