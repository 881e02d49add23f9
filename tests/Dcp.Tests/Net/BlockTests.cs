using System.Runtime.CompilerServices;
using Dcp.Net;

namespace Dcp.Tests.Net;

/// <summary>The kernel and unchecked spans read a block's filled range, so it must never leave the block.</summary>
public sealed class BlockTests
{
    private readonly BlockPool _pool = new();

    /// <summary>Makes every test of this project fail if it reads from a block that was returned.</summary>
    [ModuleInitializer]
    internal static void OverwriteReturnedBlocks() => BlockPool.OverwritesReturnedBlocks = true;

    [Theory]
    [InlineData(-1)]
    [InlineData(2049)]
    [InlineData(int.MaxValue)]
    public void Output_cannot_advance_beyond_the_space_that_it_was_given(int count)
    {
        OutputQueue queue = default;
        var block = queue.GetBlock(1, _pool);
        Assert.Equal(2048, block.FreeLength);

        Assert.Throws<ArgumentOutOfRangeException>(() => queue.Advance(count));
        Assert.True(queue.IsEmpty);
        queue.Advance(2048);
        Assert.Equal(2048, block.WrittenSpan.Length);
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(5)]
    public void A_send_cannot_remove_more_than_its_block_holds(int count)
    {
        OutputQueue queue = default;
        queue.Write("ping"u8, _pool);

        Assert.Throws<ArgumentOutOfRangeException>(() => queue.OnSent(count, _pool));
        Assert.Equal("ping"u8, queue.Head!.WrittenSpan);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(4, -1)]
    [InlineData(4, 5)]
    public void A_reader_cannot_consume_more_than_has_arrived(int length, int count)
    {
        InputBuffer input = default;
        input.Prepend(new byte[length], _pool);

        Assert.Throws<ArgumentOutOfRangeException>(() => input.Consume(count, _pool));
        Assert.Equal(length, input.Length);
    }

    [Fact]
    public void In_tests_a_span_kept_after_Consume_shows_garbage()
    {
        InputBuffer input = default;
        input.Prepend("secret"u8, _pool);
        var keptSpan = input.Unread;

        input.Consume(keptSpan.Length, _pool);

        Assert.All(keptSpan.ToArray(), value => Assert.Equal(0xDD, value));
    }
}
