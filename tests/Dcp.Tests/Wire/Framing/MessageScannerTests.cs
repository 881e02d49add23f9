using CsCheck;
using Dcp.Wire;

namespace Dcp.Tests.Wire.Framing;

public sealed class MessageScannerTests
{
    private static readonly byte[] s_sync = [(byte)'S', 0, 0, 0, 4];

    [Fact]
    public void Any_split_of_any_stream_gives_the_same_messages() =>
        Gen.Select(Streams.Messages, Streams.ChunkSizes)
            .Seeded()
            .Sample(
                (messages, chunkSizes) =>
                {
                    MessageScanner scanner = new(MessageScanner.MaxMessageLength);
                    List<(byte Type, byte[] Body)> actual = [];
                    List<byte> body = [];
                    foreach (var chunk in Streams.SplitIntoChunks(Streams.Serialize(messages), chunkSizes))
                    {
                        ReadOnlySpan<byte> rest = chunk;
                        while (!rest.IsEmpty || scanner is { AtBoundary: false, HeaderBytesRead: 5, BodyRemaining: 0 })
                        {
                            var result = scanner.Next(rest, out var consumed);
                            if (result is ScanResult.NeedBody or ScanResult.Complete)
                                body.AddRange(rest[..consumed]);
                            rest = rest[consumed..];
                            if (result != ScanResult.Complete)
                                continue;
                            actual.Add((scanner.Type, [.. body]));
                            body.Clear();
                        }
                    }
                    return scanner.AtBoundary && Streams.AreEqual(messages, actual);
                }
            );

    [Fact]
    public void A_relay_that_drops_messages_can_write_split_headers_again() =>
        Gen.Select(Streams.Messages, Streams.ChunkSizes)
            .Seeded()
            .Sample(
                (messages, chunkSizes) =>
                {
                    MessageScanner scanner = new(MessageScanner.MaxMessageLength);
                    List<byte> forwardedBytes = [];
                    var shouldForward = false;
                    foreach (var chunk in Streams.SplitIntoChunks(Streams.Serialize(messages), chunkSizes))
                    {
                        ReadOnlySpan<byte> rest = chunk;
                        while (!rest.IsEmpty)
                        {
                            var result = scanner.Next(rest, out var consumed);
                            if (result == ScanResult.Header)
                            {
                                shouldForward = scanner.Type % 2 == 0;
                                if (shouldForward)
                                    forwardedBytes.AddRange(scanner.Header);
                            }
                            else if (shouldForward && (result is ScanResult.NeedBody or ScanResult.Complete))
                            {
                                forwardedBytes.AddRange(rest[..consumed]);
                            }
                            rest = rest[consumed..];
                        }
                    }
                    return forwardedBytes
                        .ToArray()
                        .AsSpan()
                        .SequenceEqual(Streams.Serialize(messages.Where(message => message.Type % 2 == 0)));
                }
            );

    [Fact]
    public void TryReadComplete_and_Next_can_be_mixed_on_one_stream() =>
        Gen.Select(Streams.Messages, Streams.ChunkSizes)
            .Seeded()
            .Sample(
                (messages, chunkSizes) =>
                {
                    MessageScanner scanner = new(MessageScanner.MaxMessageLength);
                    List<(byte Type, int Length)> actual = [];
                    foreach (var chunk in Streams.SplitIntoChunks(Streams.Serialize(messages), chunkSizes))
                    {
                        ReadOnlySpan<byte> rest = chunk;
                        while (!rest.IsEmpty)
                        {
                            if (scanner.TryReadComplete(rest, out var consumed))
                                actual.Add((scanner.Type, scanner.BodyLength));
                            else if (scanner.Next(rest, out consumed) == ScanResult.Header)
                                actual.Add((scanner.Type, scanner.BodyLength));
                            rest = rest[consumed..];
                        }
                    }
                    return actual.SequenceEqual(messages.Select(message => (message.Type, message.Body.Length)));
                }
            );

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    [InlineData(-1)]
    [InlineData(int.MinValue)]
    [InlineData(101)]
    [InlineData(int.MaxValue)]
    public void A_length_out_of_bounds_is_a_permanent_error_result(int length)
    {
        byte[] bytes =
        [
            (byte)'Q',
            (byte)(length >> 24),
            (byte)(length >> 16),
            (byte)(length >> 8),
            (byte)length,
            1,
            2,
            3,
        ];
        MessageScanner wholeScanner = new(100);
        Assert.False(wholeScanner.TryReadComplete(bytes, out _));
        Assert.Equal(ScanResult.BadLength, wholeScanner.Next(bytes, out _));
        Assert.Equal(ScanResult.BadLength, wholeScanner.Next(s_sync, out var consumed));
        Assert.Equal(0, consumed);
        Assert.False(wholeScanner.TryReadComplete(s_sync, out _));
        Assert.False(wholeScanner.AtBoundary);

        MessageScanner splitScanner = new(100);
        for (var i = 0; i < 4; i++)
            Assert.Equal(ScanResult.NeedHeader, splitScanner.Next(bytes.AsSpan(i, 1), out _));
        Assert.Equal(ScanResult.BadLength, splitScanner.Next(bytes.AsSpan(4), out _));
    }

    [Fact]
    public void The_largest_allowed_length_is_accepted()
    {
        MessageScanner scanner = new(100);
        Assert.Equal(ScanResult.Header, scanner.Next([(byte)'Q', 0, 0, 0, 100], out _));
        Assert.Equal(96, scanner.BodyLength);
    }

    [Fact]
    public void An_empty_body_is_complete_without_further_bytes()
    {
        MessageScanner scanner = new(100);
        Assert.Equal(ScanResult.Header, scanner.Next(s_sync, out var consumed));
        Assert.Equal(5, consumed);
        Assert.Equal(ScanResult.Complete, scanner.Next([], out consumed));
        Assert.Equal(0, consumed);
        Assert.True(scanner.AtBoundary);
        Assert.Equal(ScanResult.NeedHeader, scanner.Next([], out _));
    }

    [Fact]
    public void A_default_scanner_rejects_everything()
    {
        MessageScanner scanner = default;
        Assert.False(scanner.TryReadComplete(s_sync, out _));
        Assert.Equal(ScanResult.BadLength, scanner.Next(s_sync, out _));
    }

    [Fact]
    public void Scanning_allocates_nothing()
    {
        var stream = Streams.Serialize(Enumerable.Range(0, 1000).Select(i => ((byte)'D', new byte[i % 50])));
        MessageScanner scanner = new(MessageScanner.MaxMessageLength);
        var messageCount = CountMessages(ref scanner, stream, 7);
        var allocatedBefore = GC.GetAllocatedBytesForCurrentThread();
        messageCount += CountMessages(ref scanner, stream, 7) + CountMessages(ref scanner, stream, 4096);
        Assert.Equal(0, GC.GetAllocatedBytesForCurrentThread() - allocatedBefore);
        Assert.Equal(3000, messageCount);
    }

    private static int CountMessages(ref MessageScanner scanner, ReadOnlySpan<byte> stream, int chunkSize)
    {
        var messageCount = 0;
        while (!stream.IsEmpty)
        {
            var rest = stream[..Math.Min(chunkSize, stream.Length)];
            stream = stream[rest.Length..];
            while (!rest.IsEmpty)
            {
                if (
                    scanner.TryReadComplete(rest, out var consumed)
                    || scanner.Next(rest, out consumed) == ScanResult.Header
                )
                    messageCount++;
                rest = rest[consumed..];
            }
        }
        return messageCount;
    }
}
