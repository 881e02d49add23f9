using Dcp.Cluster.Agents;

namespace Dcp.Tests.Cluster;

public sealed class HangDetectorTests
{
    [Theory]
    [InlineData("TTT TTT TTT", true)] // stopped, supervisor and all
    [InlineData("TTT TTT STT", false)]
    [InlineData("SSS SSS SSS SSS SSS SSS SSS SSS SSS SSS", true)] // a deadlock
    [InlineData("SSS SSS SSS SSS SSS SSS SSS SSS SSS", false)]
    [InlineData("SSS SSS SSS SSS SRS SSS SSS SSS SSS SSS SSS", false)] // waits for a processor
    [InlineData("SSS SSS SSS SSS SDS SSS SSS SSS SSS SSS SSS", false)] // waits for a disk
    [InlineData("ttt ttt ttt ttt ttt ttt ttt ttt ttt ttt ttt", false)] // in a debugger
    public void Only_a_dcp_that_does_no_work_counts_as_hung(string stateSamples, bool isHung)
    {
        HangDetector detector = new();

        Assert.Equal(isHung, stateSamples.Split(' ').Any(detector.AddSample));
    }
}
