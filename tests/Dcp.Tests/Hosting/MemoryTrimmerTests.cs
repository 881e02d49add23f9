using Dcp.Server.Hosting;

namespace Dcp.Tests.Hosting;

/// <summary>Memory is returned after a burst of logins, and not while they continue.</summary>
public sealed class MemoryTrimmerTests
{
    [Fact]
    public void Memory_is_returned_once_after_each_burst()
    {
        int[] burst = [5000, 5000, 100, 5000, .. Enumerable.Repeat(10, 20)];

        Assert.Equal([6, 30], GetTrimIndexes([.. burst, .. burst]));
    }

    [Theory]
    [InlineData(50)]
    [InlineData(5000)]
    public void Steady_logins_cause_no_collection(int kilobytes) =>
        Assert.Empty(GetTrimIndexes([.. Enumerable.Range(0, 1000).Select(index => kilobytes * (index % 3))]));

    [Theory]
    [InlineData(8, 9, true)]
    [InlineData(16, 100, true)]
    [InlineData(2, 8, false)]
    [InlineData(12, 11, false)]
    [InlineData(17, 100, false)]
    public void Only_a_small_heap_that_is_mostly_gaps_is_compacted(long contents, long gaps, bool isCompacted) =>
        Assert.Equal(isCompacted, MemoryTrimmer.IsWorthCompacting(contents << 20, gaps << 20));

    /// <summary>
    /// Returns the indexes of the checks that trim memory, given the kilobytes allocated before each check.
    /// </summary>
    private static List<int> GetTrimIndexes(int[] kilobytes)
    {
        MemoryTrimmer trimmer = new();
        var allocatedBytes = 0L;
        return
        [
            .. Enumerable
                .Range(0, kilobytes.Length)
                .Where(index => trimmer.IsBurstOver(allocatedBytes += kilobytes[index] << 10)),
        ];
    }
}
