using Dcp.Net;
using Dcp.Tests.Config;

namespace Dcp.Tests.Net;

public sealed class ProcessStatTests
{
    [Theory]
    [InlineData("dcp")]
    [InlineData("")]
    [InlineData("(a) Z 1 2 3\n)")]
    public void A_name_does_not_shift_the_other_fields(string name)
    {
        using TempFolder files = new();
        var path = files.Write("stat", $"40 ({name}) S 30 20 10 0 -1 4194304 90 0 0 0 0 0 0 0 20 0 1 0 7001 5000\n");

        Assert.Equal(new ProcessStat(name, 'S', 30, 20, 10, "7001"), ProcessStat.Read(Path.GetDirectoryName(path)!));
    }

    [Fact]
    public void This_process_is_alive() =>
        Assert.True(ProcessStat.Read(Environment.ProcessId) is { IsAlive: true, IsStopped: false });

    [Fact]
    public void A_process_that_does_not_exist_has_no_fields() => Assert.Null(ProcessStat.Read(int.MaxValue));
}
