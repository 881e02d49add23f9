using Dcp.Workload.Connections;

namespace Dcp.Tests.Workload;

public sealed class ResponseStreamTests
{
    [Fact]
    public async Task The_next_read_has_begun_before_a_client_can_send_its_next_request()
    {
        await using MemoryStream socket = new(new byte[20_000]);
        await using ResponseStream responses = new(socket, readsAhead: true);

        var count = await responses.ReadAsync(new byte[8192], TestContext.Current.CancellationToken);

        Assert.Equal((8192, 2 * 8192), (count, socket.Position));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(5000)]
    [InlineData(100_000)]
    public async Task Reads_of_any_size_get_every_byte_and_then_the_end(int size)
    {
        var (sent, buffer) = (new byte[20_000], new byte[size]);
        new Random(size).NextBytes(sent);
        await using ResponseStream responses = new(new MemoryStream(sent), readsAhead: true);

        List<byte> received = [];
        while (await responses.ReadAsync(buffer, TestContext.Current.CancellationToken) is > 0 and var count)
            received.AddRange(buffer.AsSpan(0, count));

        Assert.Equal(sent, received);
    }
}
