using Dcp.Net.Interop;

namespace Dcp.Tests.Net.Interop;

public sealed class SlotTableTests
{
    [Fact]
    public void A_token_finds_its_handler_whatever_its_lowest_byte()
    {
        SlotTable<string> table = new();
        var tokens = Enumerable.Range(0, 1000).Select(i => table.Add($"handler {i}")).ToList();
        Assert.All(tokens.Index(), item => Assert.Equal($"handler {item.Index}", table.Find(item.Item | 0x7F)));
        Assert.Equal(1000, table.Count);
    }

    [Fact]
    public void A_stale_token_does_not_find_the_next_handler_in_its_slot()
    {
        SlotTable<string> table = new();
        var firstToken = table.Add("first");
        table.Remove(firstToken);
        Assert.Null(table.Find(firstToken));
        var secondToken = table.Add("second");
        Assert.Null(table.Find(firstToken));
        Assert.Equal("second", table.Find(secondToken));
        Assert.Equal(["second"], table.Snapshot());
        Assert.Equal(1, table.Count);
    }

    /// <summary>A reactor's own wake-up has the user data 0.</summary>
    [Fact]
    public void No_token_is_0_after_a_slot_generation_wraps()
    {
        SlotTable<string> table = new(uint.MaxValue - 2);
        HashSet<ulong> tokens = [];
        for (var i = 0; i < 6; i++)
        {
            var token = table.Add($"handler {i}");
            Assert.True(tokens.Add(token));
            Assert.NotEqual(0ul, token);
            Assert.Equal($"handler {i}", table.Find(token));
            table.Remove(token);
        }
    }

    [Fact]
    public void The_empty_token_finds_no_handler()
    {
        SlotTable<string> table = new();
        table.Add("first");
        Assert.Null(table.Find(0));
        Assert.Null(table.Find(ulong.MaxValue));
    }
}
