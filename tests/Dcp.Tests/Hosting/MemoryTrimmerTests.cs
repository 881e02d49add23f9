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
