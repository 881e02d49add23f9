using CsCheck;
using Dcp.Wire;

namespace Dcp.Tests.Wire.Framing;

public sealed class MessageAssemblerTests
{
    [Fact]
    public void Any_split_of_any_stream_gives_the_same_messages() =>
        Gen.Select(Streams.Messages, Streams.ChunkSizes)
            .Seeded()
            .Sample(
                (messages, chunkSizes) =>
                {
                    CountingPool pool = new();
                    using MessageAssembler assembler = new(300, pool);
                    List<(byte Type, byte[] Body)> actual = [];
                    foreach (var chunk in Streams.SplitIntoChunks(Streams.Serialize(messages), chunkSizes))
                    {
                        ReadOnlySpan<byte> rest = chunk;
                        AssembleResult result;
                        do
                        {
                            result = assembler.Next(rest, out var consumed, out var type, out var body);
                            rest = rest[consumed..];
                            if (result == AssembleResult.Message)
                                actual.Add((type, body.ToArray()));
                            if (result == AssembleResult.Message && actual.Count % 2 == 0)
                                assembler.Reset();
                        } while (result == AssembleResult.Message);
                        Assert.True(rest.IsEmpty);
                    }
                    assembler.Reset();
                    return pool.OutstandingCount == 0 && Streams.AreEqual(messages, actual);
                }
            );

    [Fact]
    public void A_body_within_one_chunk_is_not_copied()
    {
        CountingPool pool = new();
        using MessageAssembler assembler = new(100, pool);
        var chunk = Streams.Serialize([((byte)'Q', new byte[50])]);
        Assert.Equal(AssembleResult.Message, assembler.Next(chunk, out var consumed, out var type, out var body));
        Assert.Equal(chunk.Length, consumed);
        Assert.Equal((byte)'Q', type);
        Assert.True(body.Overlaps(chunk, out var offset));
        Assert.Equal(5, -offset);
        Assert.Equal(0, pool.RentCount);
    }

    [Theory]
    [InlineData(0x7F)]
    [InlineData(0x00)]
    public void A_length_beyond_the_limit_takes_no_memory(byte highestLengthByte)
    {
        CountingPool pool = new();
        using MessageAssembler assembler = new(100, pool);
        byte[] header = [(byte)'Q', highestLengthByte, 0xFF, 0xFF, 0xFF, 1, 2, 3];
        Assert.Equal(AssembleResult.TooLong, assembler.Next(header, out _, out var type, out _));
        Assert.Equal((byte)'Q', type);
        Assert.Equal(0, pool.RentCount);
        Assert.Equal(AssembleResult.TooLong, assembler.Begin(int.MaxValue));
        Assert.Equal(0, pool.RentCount);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    [InlineData(100)]
    public void The_stream_continues_after_a_skipped_body(int chunkSize)
    {
        using MessageAssembler assembler = new(2);
        byte[] stream = [(byte)'D', 0, 0, 0, 9, 1, 2, 3, 4, 5, (byte)'Z', 0, 0, 0, 5, 6];
        List<string> messages = [];
        foreach (var chunk in stream.Chunk(chunkSize))
        {
            for (var offset = 0; offset < chunk.Length; )
            {
                var result = assembler.Next(chunk.AsSpan(offset), out var consumed, out var type, out var body);
                offset += consumed;
                if (result == AssembleResult.TooLong)
                    assembler.SkipBody();
                else if (result == AssembleResult.Message)
                    messages.Add($"{(char)type}{Convert.ToHexString(body)}");
            }
        }

        Assert.Equal(["D", "Z06"], messages);
    }

    [Fact]
    public void A_negative_length_is_a_permanent_BadLength_error()
    {
        using MessageAssembler assembler = new(100);
        Assert.Equal(AssembleResult.BadLength, assembler.Next([(byte)'Q', 0x80, 0, 0, 0], out _, out _, out _));
        Assert.Equal(AssembleResult.BadLength, assembler.Next([(byte)'S', 0, 0, 0, 4], out _, out _, out _));
    }

    [Fact]
    public void Any_split_of_startup_packets_gives_the_same_packets() =>
        Gen.Select(Gen.Byte.Array[4, 300].Array[1, 4], Streams.ChunkSizes)
            .Seeded()
            .Sample(
                (packets, chunkSizes) =>
                {
                    CountingPool pool = new();
                    using MessageAssembler assembler = new(MessageAssembler.MaxStartupLength, pool);
                    // A packet is a message without its type byte.
                    byte[] stream = [.. packets.SelectMany(packet => Streams.Serialize([(0, packet)])[1..])];
                    List<byte[]> actual = [];
                    foreach (var chunk in Streams.SplitIntoChunks(stream, chunkSizes))
                    {
                        ReadOnlySpan<byte> rest = chunk;
                        while (!rest.IsEmpty)
                        {
                            var result = assembler.NextStartup(rest, out var consumed, out var body);
                            rest = rest[consumed..];
                            if (result == AssembleResult.Message)
                                actual.Add(body.ToArray());
                        }
                    }
                    assembler.Reset();
                    return pool.OutstandingCount == 0
                        && packets.Length == actual.Count
                        && packets.Zip(actual).All(pair => pair.First.AsSpan().SequenceEqual(pair.Second));
                }
            );

    [Theory]
    [InlineData("GET / HTTP/1.1\r\n")]
    [InlineData("\0\0\0\u0007abc")]
    [InlineData("\0\0\u0027\u0011abc")]
    [InlineData("\u007f\u007f\u007f\u007fabc")]
    public void A_startup_length_out_of_bounds_takes_no_memory(string text)
    {
        CountingPool pool = new();
        using MessageAssembler assembler = new(1 << 20, pool);
        Assert.Equal(
            AssembleResult.BadLength,
            assembler.NextStartup(System.Text.Encoding.Latin1.GetBytes(text), out _, out _)
        );
        Assert.Equal(0, pool.RentCount);
    }

    [Fact]
    public void Reset_discards_a_partial_message()
    {
        CountingPool pool = new();
        using MessageAssembler assembler = new(100, pool);
        var message = Streams.Serialize([((byte)'Q', new byte[50])]);
        Assert.Equal(AssembleResult.NeedMore, assembler.Next(message.AsSpan(0, 20), out _, out _, out _));
        Assert.True(assembler.HoldsBuffer);
        assembler.Reset();
        Assert.False(assembler.HoldsBuffer);
        Assert.Equal(0, pool.OutstandingCount);
        Assert.Equal(AssembleResult.Message, assembler.Next(message, out _, out _, out _));
    }

    [Fact]
    public void Parts_of_a_scanned_message_are_joined()
    {
        CountingPool pool = new();
        using MessageAssembler assembler = new(100, pool);
        Assert.Equal(AssembleResult.NeedMore, assembler.Begin(3));
        Assert.Equal(AssembleResult.NeedMore, assembler.Add([1], out _));
        Assert.Equal(AssembleResult.Message, assembler.Add([2, 3], out var body));
        Assert.Equal([1, 2, 3], body.ToArray());
        Assert.Equal(AssembleResult.NeedMore, assembler.Begin(0));
        Assert.Equal(0, pool.OutstandingCount);
        Assert.Equal(AssembleResult.Message, assembler.Add([], out body));
        Assert.True(body.IsEmpty);
        Assert.Throws<InvalidOperationException>(() => assembler.Add([1], out _));
    }
}
