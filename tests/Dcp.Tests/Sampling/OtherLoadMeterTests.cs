using Dcp.Workload.Sampling;

namespace Dcp.Tests.Sampling;

public sealed class OtherLoadMeterTests
{
    [Theory]
    [InlineData(0, 0)]
    [InlineData(300, 30)]
    public void Only_processes_outside_the_test_count_as_other_programs(int otherTicks, double expectedPercent)
    {
        using FakeProc proc = new();
        proc.WriteHostStat("cpu 100 0 0 900 0 0 0 0", cores: 2);
        proc.WriteProcess(10, "postgres", 5, 5);
        proc.WriteProcess(11, "postgres", 10, 0);
        proc.WriteChildren(10, 11);
        OtherLoadMeter meter = new(new ProcFiles(proc.Root), [10]);

        // One session has ended after 300 more ticks, and a new one has used 200. Interrupts and steal took 150.
        proc.RemoveProcess(11);
        proc.WriteProcess(10, "postgres", 5, 5, childUserTicks: 310);
        proc.WriteProcess(12, "postgres", 100, 100);
        proc.WriteChildren(10, 12);
        proc.WriteHostStat($"cpu {500 + otherTicks} 0 100 {1250 - otherTicks} 0 0 100 50", cores: 2);

        Assert.Equal(expectedPercent, meter.ReadPercent());
    }

    [Fact]
    public void The_time_of_a_process_that_has_ended_is_not_blamed_on_others()
    {
        using FakeProc proc = new();
        proc.WriteHostStat("cpu 100 0 0 900 0 0 0 0", cores: 2);
        proc.WriteProcess(10, "dcp", 5, 5);
        OtherLoadMeter meter = new(new ProcFiles(proc.Root), [10]);

        proc.RemoveProcess(10);
        proc.WriteHostStat("cpu 1100 0 0 900 0 0 0 0", cores: 2);

        Assert.Null(meter.ReadPercent());
    }
}
