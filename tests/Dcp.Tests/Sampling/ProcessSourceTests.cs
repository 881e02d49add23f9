using System.Net;
using System.Net.Sockets;
using Dcp.Workload.Sampling;

namespace Dcp.Tests.Sampling;

public sealed class ProcessSourceTests : IDisposable
{
    private readonly FakeProc _proc = new();
    private readonly ManualTime _time = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _proc.Dispose();

    [Fact]
    public async Task Cpu_is_the_growth_of_the_process_and_its_children_over_all_cores()
    {
        _proc.WriteHostStat("cpu 0 0 0 0 0 0 0 0 0 0", cores: 2);
        _proc.WriteProcess(10, "postgres", 100, 50);
        _proc.WriteProcess(11, "odd ) name (", 10, 10);
        _proc.WriteChildren(10, 11);
        var source = NewSource();
        Assert.False((await ReadValuesAsync(source)).ContainsKey("cpu"));

        _time.Advance(2);
        _proc.WriteProcess(10, "postgres", 110, 50);
        _proc.WriteProcess(11, "odd ) name (", 50, 70);

        // 110 ticks of 10 ms in 2 s on 2 cores.
        Assert.Equal(27.5, (await ReadValuesAsync(source))["cpu"], 6);
    }

    [Fact]
    public async Task Children_that_each_use_less_than_a_tick_are_counted()
    {
        _proc.WriteHostStat("cpu 0 0 0 0 0 0 0 0 0 0", cores: 1);
        _proc.WriteProcess(10, "postgres", 0, 0);
        int[] childPids = [.. Enumerable.Range(100, 100)];
        foreach (var child in childPids)
            _proc.WriteProcess(child, "postgres", 0, 0);
        _proc.WriteChildren(10, childPids);
        var source = NewSource();
        await ReadValuesAsync(source);

        _time.Advance(1);
        foreach (var child in childPids)
            _proc.Write($"{child}/schedstat", "7000000 0 1\n");

        Assert.Equal(70, (await ReadValuesAsync(source))["cpu"], 6);
    }

    [Fact]
    public async Task A_quick_reading_after_a_slow_one_does_not_overstate_CPU_use()
    {
        _proc.WriteHostStat("cpu 0 0 0 0 0 0 0 0 0 0", cores: 4);
        _proc.WriteProcess(10, "postgres", 0, 0);
        ProcessSource source = new(new ProcFiles(_proc.Root), 10, "cpu", null, new ScriptedTime(0, 4, 5, 5));
        await ReadValuesAsync(source);

        // The first reading took 4 s, so the midpoints of the readings are 3 s apart. One core was busy meanwhile.
        _proc.WriteProcess(10, "postgres", 300, 0);

        Assert.Equal(25, (await ReadValuesAsync(source))["cpu"], 6);
    }

    [Fact]
    public async Task The_time_of_a_child_that_ended_is_kept()
    {
        _proc.WriteHostStat("cpu 0 0 0 0 0 0 0 0 0 0", cores: 1);
        _proc.WriteProcess(10, "postgres", 0, 0);
        _proc.WriteProcess(11, "postgres", 40, 0);
        _proc.WriteChildren(10, 11);
        var source = NewSource();
        await ReadValuesAsync(source);

        _time.Advance(1);
        _proc.RemoveProcess(11);
        _proc.WriteChildren(10);
        _proc.WriteProcess(10, "postgres", 5, 0, childUserTicks: 60);

        Assert.Equal(25, (await ReadValuesAsync(source))["cpu"], 6);
    }

    [Fact]
    public async Task Memory_is_the_sum_of_the_PSS_of_live_processes()
    {
        _proc.WriteHostStat("cpu 0 0 0 0 0 0 0 0 0 0", cores: 1);
        _proc.WriteProcess(10, "postgres", 0, 0, pssKb: 1024);
        _proc.WriteProcess(11, "postgres", 0, 0, pssKb: 2048);
        _proc.WriteProcess(12, "postgres", 0, 0, pssKb: 4096);
        _proc.WriteChildren(10, 11, 12);
        var source = NewSource();
        Assert.Equal(7, (await ReadValuesAsync(source))["memory"]);

        _proc.RemoveProcess(12);
        _proc.WriteChildren(10, 11);
        _proc.WriteProcess(11, "postgres", 0, 0, pssKb: 3072);

        Assert.Equal(4, (await ReadValuesAsync(source))["memory"]);
    }

    [Fact]
    public async Task The_memory_of_many_processes_is_complete_at_once_and_follows_their_growth()
    {
        _proc.WriteHostStat("cpu 0 0 0 0 0 0 0 0 0 0", cores: 1);
        _proc.WriteProcess(10, "postgres", 0, 0, pssKb: 1024);
        int[] childPids = [.. Enumerable.Range(100, 449)];
        foreach (var child in childPids)
            _proc.WriteProcess(child, "postgres", 0, 0, pssKb: 1024);
        _proc.WriteChildren(10, childPids);
        var source = NewSource();

        Assert.Equal(450, (await ReadValuesAsync(source))["memory"]);
        Assert.Equal(TimeSpan.FromSeconds(2), source.Interval);

        // A checkpointer and the first sampled session are large, and count only once.
        foreach (var child in childPids)
            _proc.WriteProcess(child, "postgres", 0, 0, pssKb: (child is 100 or 107 ? 100 : 2) * 1024);
        Assert.Equal(1 + (2 * 100) + (447 * 2), (await ReadValuesAsync(source))["memory"]);
    }

    [Fact]
    public async Task An_exited_process_yields_no_values()
    {
        _proc.WriteHostStat("cpu 0 0 0 0 0 0 0 0 0 0", cores: 1);

        Assert.Empty(await ReadValuesAsync(NewSource()));
    }

    [Fact]
    public async Task The_host_is_busy_when_it_neither_idles_nor_waits_for_a_disk()
    {
        HostSource source = new(new ProcFiles(_proc.Root), _time);
        _proc.WriteHostStat("cpu  100 0 100 1000 50 0 0 0 0 0", cores: 2);
        Assert.Empty(await ReadValuesAsync(source));

        _proc.WriteHostStat("cpu  120 0 110 1050 60 5 5 0 7 0", cores: 2);

        Assert.Equal(40, (await ReadValuesAsync(source))[MetricKeys.HostCpu], 6);
    }

    [Fact]
    public async Task Disk_rates_exclude_partitions_loop_devices_and_zram()
    {
        HostSource source = new(new ProcFiles(_proc.Root), _time);
        WriteDiskStats(vda: (1000, 500), nvme: (10, 20));
        Assert.Empty(await ReadValuesAsync(source));

        _time.Advance(2);
        WriteDiskStats(vda: (1100, 900), nvme: (14, 20));

        var values = await ReadValuesAsync(source);
        Assert.Equal(52, values[MetricKeys.DiskReads]);
        Assert.Equal(200, values[MetricKeys.DiskWrites]);

        void WriteDiskStats((int Reads, int Writes) vda, (int Reads, int Writes) nvme) =>
            _proc.Write(
                "diskstats",
                $"""
                   7       0 loop0 {vda.Reads * 7} 0 0 0 {vda.Writes * 7} 0 0 0 0 0 0
                 253       0 zram0 {vda.Reads * 7} 0 0 0 {vda.Writes * 7} 0 0 0 0 0 0
                 254       0 vda {vda.Reads} 1 2 3 {vda.Writes} 5 6 7 0 8 9 0 0 0 0
                 254       1 vda1 {vda.Reads} 1 2 3 {vda.Writes} 5 6 7 0 8 9 0 0 0 0
                 259       0 nvme0n1 {nvme.Reads} 1 2 3 {nvme.Writes} 5 6 7 0 8 9
                 259       1 nvme0n1p1 {nvme.Reads} 1 2 3 {nvme.Writes} 5 6 7 0 8 9
                """
            );
    }

    [Fact]
    public async Task Pressure_is_the_share_of_time_in_which_a_task_waited_for_a_core()
    {
        HostSource source = new(new ProcFiles(_proc.Root), _time);
        _proc.Write(
            "pressure/cpu",
            "some avg10=0.00 avg60=0.00 avg300=0.00 total=1000000\nfull avg10=0.00 avg60=0.00 avg300=0.00 total=0\n"
        );
        await ReadValuesAsync(source);

        _time.Advance(2);
        _proc.Write(
            "pressure/cpu",
            "some avg10=9.99 avg60=0.00 avg300=0.00 total=1500000\nfull avg10=0.00 avg60=0.00 avg300=0.00 total=0\n"
        );

        Assert.Equal(25, (await ReadValuesAsync(source))[MetricKeys.HostCpuPressure], 6);
    }

    [Fact]
    public async Task Run_queue_time_is_summed_over_existing_and_new_processes()
    {
        _proc.WriteChildren(10, 11);
        _proc.Write("10/schedstat", "5 1000000000 100\n");
        _proc.Write("11/schedstat", "5 2000000000 200\n");
        RunQueueSource source = new(new ProcFiles(_proc.Root), 10, _time);
        Assert.Empty(await ReadValuesAsync(source));

        _time.Advance(2);
        _proc.WriteChildren(10, 11, 12);
        _proc.Write("10/schedstat", "5 1000000000 100\n");
        _proc.Write("11/schedstat", "5 5000000000 1200\n");
        _proc.Write("12/schedstat", "5 1000000000 1000\n");

        // Two processes waited 3 s and 1 s within 2 s, over 2,000 time slices in total.
        var values = await ReadValuesAsync(source);
        Assert.Equal(2, values[MetricKeys.RunQueue], 6);
        Assert.Equal(2, values[MetricKeys.SchedulingMean], 6);
    }

    [Fact]
    public void The_process_that_listens_on_a_port_is_found()
    {
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();

        Assert.Equal(Environment.ProcessId, ListeningProcess.Find(((IPEndPoint)listener.LocalEndpoint).Port));
    }

    private static async Task<Dictionary<string, double>> ReadValuesAsync(ISampleSource source)
    {
        Dictionary<string, double> values = [];
        await source.ReadAsync(values, Cancellation);
        return values;
    }

    private ProcessSource NewSource() => new(new ProcFiles(_proc.Root), 10, "cpu", "memory", _time);

    /// <summary>A clock that returns the given seconds, one per call.</summary>
    private sealed class ScriptedTime(params int[] seconds) : TimeProvider
    {
        private int _nextIndex;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => seconds[_nextIndex++] * TimeSpan.TicksPerSecond;
    }
}
