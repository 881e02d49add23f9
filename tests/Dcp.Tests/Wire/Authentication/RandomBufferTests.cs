using Dcp.Wire.Authentication;

namespace Dcp.Tests.Wire.Authentication;

public sealed class RandomBufferTests
{
    [Fact]
    public async Task Random_bytes_are_never_handed_out_twice_across_threads()
    {
        var valuesByThread = await Task.WhenAll(
            Enumerable.Range(0, 4).Select(_ => Task.Run(() => Enumerable.Range(0, 5000).Select(GetRandomHex).ToList()))
        );

        var values = valuesByThread.SelectMany(list => list).ToList();
        Assert.Equal(values.Count, values.Distinct().Count());

        static string GetRandomHex(int i) => Convert.ToHexString(RandomBuffer.GetBytes(12 + i % 31));
    }

    [Fact]
    public void A_request_may_not_exceed_the_buffer_size()
    {
        Assert.NotEqual(new byte[1024], RandomBuffer.GetBytes(1024));
        Assert.Throws<ArgumentOutOfRangeException>(() => RandomBuffer.GetBytes(1025));
    }
}
