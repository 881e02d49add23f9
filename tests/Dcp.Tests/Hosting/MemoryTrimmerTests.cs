using Dcp.Server.Hosting;

namespace Dcp.Tests.Hosting;

/// <summary>Memory is returned after a burst of logins, and not while they continue.</summary>
public sealed class MemoryTrimmerTests
{
    [Fact]
    public void Memory_is_returned_once_after_each_burst()
    {
        int[] burst = [5000, 5000, 100, 5000, .. Enumerable.Repeat(10, 20)];

        Assert.Equal([6, 30], GetTrimCalls([.. burst, .. burst]));
    }

    [Theory]
    [InlineData(50)]
    [InlineData(5000)]
    public void Steady_logins_cause_no_collection(int kilobytes) =>
        Assert.Empty(GetTrimCalls([.. Enumerable.Range(0, 1000).Select(call => kilobytes * (call % 3))]));

    /// <summary>The calls after which memory is returned, for these allocations between the calls.</summary>
    private static List<int> GetTrimCalls(int[] kilobytes)
    {
        MemoryTrimmer trimmer = new();
        var allocated = 0L;
        return
        [
            .. Enumerable
                .Range(0, kilobytes.Length)
                .Where(call => trimmer.IsBurstOver(allocated += kilobytes[call] << 10)),
        ];
    }
}
